#!/bin/sh
# Reports whether etcd is running.
#
# Arguments: none
# Exit codes: 0 running; 3 not running.

. ./functions.sh
disabled=
[ ! -e "$marker" ] || disabled=", disabled"
if pid=$(running); then
  echo "etcd runs (process $pid)$disabled"
  exit 0
fi
echo "etcd does not run$disabled"
exit 3
