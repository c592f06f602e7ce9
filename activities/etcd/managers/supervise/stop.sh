#!/bin/sh
# Stops etcd. Succeeds also if supervise does not run in the directory.
# Arguments: SERVICE-DIRECTORY.

dir=$1
. ./functions.sh

svok "$dir" || { [ -d "$dir" ] && exit 0; fail "there is no service directory $dir"; }
down
