#!/bin/sh
# Tells whether etcd runs.
#
# Arguments: none
# Exit codes: 0 it runs; 3 it does not.

. ./functions.sh
disabled=
[ ! -e "$marker" ] || disabled=", disabled"
if pid=$(running); then
  echo "etcd runs (process $pid)$disabled"
  exit 0
fi
echo "etcd does not run$disabled"
exit 3
