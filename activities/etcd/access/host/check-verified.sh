#!/bin/sh
# Checks that a verified copy exists or is already in place. Read-only.
#
# Arguments:
#   data     the data directory
#   log      the WAL directory if it is outside the data directory, or ""
#   suffix   the suffix of the copy
#   note     the file in which activate.sh records the suffix
# Exit code: 80 if there is no verified copy.

. ../../../host/inspect/entry-functions.sh
. ../../../host/inspect/place-functions.sh
. ./exit-functions.sh

data=$1 log=$2 suffix=$3 note=$4

find_kept "$data" "$suffix" || { holds_data "$data" && [ "$(cat "$note" 2>/dev/null)" = "$suffix" ]; } ||
  refuse copy-verified "$(stem_of "$data")$suffix does not exist: copy the data first"
for part in "$data" ${log:+"$log"}; do
  ! find_kept "$part" "$suffix" || [ ! -e "$kept_dir/.quorate-incoming" ] ||
    refuse copy-verified "the copy in $kept_dir was never verified: copy it again with the exact option"
done
