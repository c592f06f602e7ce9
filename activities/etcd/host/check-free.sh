#!/bin/sh
# Checks that no other data is in the place of a copy. Changes nothing.
#
# Arguments:
#   data     the data directory
#   log      the directory of a log outside of it, or ""
#   suffix   the suffix of the copy
#   note     the file in which an activation notes the suffix, or ""
# Exit code: 80 if there is other data.
#
# If the note has the suffix, the data in place is the copy.

. ./move-functions.sh
. ./exit-functions.sh

data=$1 log=$2 suffix=$3 note=$4

for part in "$data" ${log:+"$log"}; do
  holds_data "$part" || continue
  if find_kept "$part" "$suffix"; then ! is_unfinished "$kept_dir" || continue
  elif [ -z "$note" ] || [ "$(cat "$note" 2>/dev/null)" = "$suffix" ]; then continue; fi
  refuse data-directory-free "$part already exists and is not empty: set it aside first"
done
