#!/bin/sh
# Checks that the destination of a copy contains no other data. Read-only.
#
# Arguments:
#   data     the data directory
#   log      the WAL directory if it is outside the data directory, or ""
#   suffix   the suffix of the copy
#   note     the file in which activate.sh records the suffix, or ""
# Exit code: 80 if there is other data.
#
# If the note file contains the suffix, the data in place is the copy itself.

. ./move-functions.sh
. ./exit-functions.sh

data=$1 log=$2 suffix=$3 note=$4

for part in "$data" ${log:+"$log"}; do
  holds_data "$part" || continue
  if find_kept "$part" "$suffix"; then ! is_unfinished "$kept_dir" || continue
  elif [ -z "$note" ] || [ "$(cat "$note" 2>/dev/null)" = "$suffix" ]; then continue; fi
  refuse data-directory-free "$part already exists and is not empty: move it aside first"
done
