#!/bin/sh
# Prints the start script and details of the running etcd.
# Arguments: START-PROGRAM, then the arguments listed in ../sources-functions.sh.

. ../sources-functions.sh

report_start "$1"
report_etcd
exit 0
