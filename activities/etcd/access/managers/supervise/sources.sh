#!/bin/sh
# Prints the `run` script and details of the running etcd.
# Arguments: SERVICE-DIRECTORY, then the arguments listed in ../sources-functions.sh.

run=$1/run
. ../sources-functions.sh

if [ -e "$run" ]; then part script "$run"; cat "$run"; else part missing "$run"; fi
report_etcd
exit 0
