#!/bin/sh
# Prints the start script, and what runs now.
# Arguments: START-PROGRAM, and those of ../sources-functions.sh.

. ../sources-functions.sh

report_start "$1"
report_etcd
exit 0
