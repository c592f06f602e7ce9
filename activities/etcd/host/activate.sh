#!/bin/sh
# Puts a verified copy in the place of a data directory, the log first.
#
# Arguments:
#   data     the data directory
#   log      the directory of a log outside of it, or ""
#   suffix   the suffix of the copy
#   note     the file in which the script notes the suffix
# Exit codes: 80 if one of the two checks refuses, 81 if a move fails.

. ./move-functions.sh

data=$1 log=$2 suffix=$3 note=$4

. ./check-verified.sh
. ./check-free.sh
(umask 077; printf '%s\n' "$suffix" >"$note") || exit 81
for part in ${log:+"$log"} "$data"; do put_in_copy "$part" "$suffix"; done
