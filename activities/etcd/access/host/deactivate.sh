#!/bin/sh
# Undoes activate.sh.
#
# Arguments:
#   data     the data directory
#   log      the WAL directory if it is outside the data directory, or ""
#   suffix   the suffix of the copy
#   note     the file written by activate.sh, which is deleted
# Output: the path of the copy, if there is one.
# Exit code: 81 if a move fails.

. ./move-functions.sh

data=$1 log=$2 suffix=$3 note=$4

for part in ${log:+"$log"} "$data"; do
  if find_kept "$part" "$suffix"; then
    [ -e "$kept_dir/.quorate-incoming" ] || ! is_unfinished "$kept_dir" || take_out "$part" "$kept_dir"
  elif holds_data "$part"; then take_out "$part" "$(stem_of "$part")$suffix"; fi
done
remove_entry "$note" || exit 81
! find_kept "$data" "$suffix" || printf '%s\n' "$kept_dir"
