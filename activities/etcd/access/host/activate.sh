#!/bin/sh
# Moves a verified copy into place as the data directory, WAL first.
#
# Arguments:
#   data     the data directory
#   log      the WAL directory if it is outside the data directory, or ""
#   suffix   the suffix of the copy
#   note     the file in which the script records the suffix
# Exit codes: 80 if check-verified.sh or check-free.sh fails, 81 if a move fails.

. ./move-functions.sh

data=$1 log=$2 suffix=$3 note=$4

. ./check-verified.sh
. ./check-free.sh
(umask 077; printf '%s\n' "$suffix" | write_whole "$note") || exit 81
for part in ${log:+"$log"} "$data"; do put_in_copy "$part" "$suffix"; done
