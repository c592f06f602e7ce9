#!/bin/sh
# Prints the `run` script, and what runs now. ../sources-functions.sh describes the output.
# Arguments: RUN-SCRIPT, DATA-DIRECTORY, CONFIG-FILE, PROGRAM or "", the command that succeeds if etcd is fenced.

run=$1 data=$2 config=$3 program=$4; shift 4
. ../sources-functions.sh

report_fence "$@"
if [ -e "$run" ]; then part script "$run"; head -c 65536 "$run"; else part missing "$run"; fi
report_etcd
exit 0
