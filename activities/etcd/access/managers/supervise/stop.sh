#!/bin/sh
# Stops etcd. Also succeeds if supervise is not running in the directory.
# Arguments: SERVICE-DIRECTORY.

dir=$1
. ./functions.sh

svok "$dir" || { [ -d "$dir" ] && exit 0; fail "service directory $dir not found"; }
down
