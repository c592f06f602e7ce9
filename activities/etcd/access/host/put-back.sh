#!/bin/sh
# Restores a data directory that was moved aside, WAL first.
#
# Arguments:
#   data     the data directory
#   log      the WAL directory if it is outside the data directory, or ""
#   suffix   the suffix of the copy
#   note     as for check-free.sh
# Exit codes: 80 if other data is in its place, 81 if a move fails.

. ./move-functions.sh

data=$1 log=$2 suffix=$3

. ./check-free.sh
for part in ${log:+"$log"} "$data"; do put_in_copy "$part" "$suffix"; done
