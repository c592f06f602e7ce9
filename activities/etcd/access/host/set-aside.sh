#!/bin/sh
# Moves a data directory and its WAL aside, under a timestamped name.
#
# Arguments:
#   data     the data directory
#   log      the WAL directory if it is outside the data directory, or ""
#   prefix   the part of the copy's suffix before the timestamp
#   note     a file that describes the data and is deleted, or ""
# Output: the path of the copy.
# Exit code: 81 if a move fails.

. ./move-functions.sh

data=$1 log=$2 prefix=$3 note=$4

suffix=$prefix$(date -u +%Y%m%dT%H%M%SZ)
# Reuse the timestamp of an interrupted attempt.
for half in "$data/$prefix"*; do [ ! -d "$half" ] || ! is_unfinished "$half" || suffix=${half##*/}; done
if [ -n "$log" ]; then
  for half in "$log$prefix"* "$log/$prefix"*; do
    [ ! -d "$half" ] || find_kept "$data" "$prefix${half##*"$prefix"}" || suffix=$prefix${half##*"$prefix"}
  done
  [ ! -e "$log" ] || [ -e "$data" ] || make_directory "$data" || exit 81
fi
[ -z "$note" ] || remove_entry "$note" || exit 81
[ -z "$log" ] || take_out "$log" "$(stem_of "$log")$suffix"
aside=$(stem_of "$data")$suffix
take_out "$data" "$aside"
printf '%s\n' "$aside"
