#!/bin/sh
# Prints what runs now. The manifest is the only source of a start. ../sources-functions.sh describes the output.
# Arguments: DATA-DIRECTORY, CONFIG-FILE, PROGRAM or "", the command that succeeds if etcd is fenced.

data=$1 config=$2 program=$3; shift 3
. ../sources-functions.sh

report_fence "$@"
report_etcd
exit 0
