#!/bin/sh
# Sets a data directory and its log aside, under a name with the current time.
#
# Arguments:
#   data     the data directory
#   log      the directory of a log outside of it, or ""
#   prefix   the beginning of the suffix that the copy gets
#   note     a file about the data, which is deleted; or ""
# Output: the path of the copy.
# Exit code: 81 if a move fails.

. ./move-functions.sh

data=$1 log=$2 prefix=$3 note=$4

suffix=$prefix$(date -u +%Y%m%dT%H%M%SZ)
# An interrupted try has chosen the time already.
for half in "$data/$prefix"*; do [ ! -d "$half" ] || ! is_unfinished "$half" || suffix=${half##*/}; done
if [ -n "$log" ]; then
  for half in "$log$prefix"* "$log/$prefix"*; do
    [ ! -d "$half" ] || find_kept "$data" "$prefix${half##*"$prefix"}" || suffix=$prefix${half##*"$prefix"}
  done
  [ ! -e "$log" ] || [ -e "$data" ] || mkdir "$data" || exit 81
fi
[ -z "$note" ] || rm -f -- "$note" || exit 81
[ -z "$log" ] || take_out "$log" "$(stem_of "$log")$suffix"
aside=$(stem_of "$data")$suffix
take_out "$data" "$aside"
printf '%s\n' "$aside"
