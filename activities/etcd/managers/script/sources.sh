#!/bin/sh
# Prints the start script, and what runs now. ../sources-functions.sh describes the output.
# Arguments: START-PROGRAM, DATA-DIRECTORY, CONFIG-FILE, PROGRAM or "", the command that succeeds if etcd is fenced.

start=$1 data=$2 config=$3 program=$4; shift 4
. ../sources-functions.sh

report_fence "$@"
report_start "$start"
report_etcd
exit 0
