#!/bin/sh
# Checks that a verified copy exists, or is in place already. Changes nothing.
#
# Arguments:
#   data     the data directory
#   log      the directory of a log outside of it, or ""
#   suffix   the suffix of the copy
#   note     the file in which an activation notes the suffix
# Exit code: 80 if there is none.

. ../../host/inspect/entry-functions.sh
. ../../host/inspect/place-functions.sh
. ./exit-functions.sh

data=$1 log=$2 suffix=$3 note=$4

find_kept "$data" "$suffix" || { holds_data "$data" && [ "$(cat "$note" 2>/dev/null)" = "$suffix" ]; } ||
  refuse copy-verified "there is no $(stem_of "$data")$suffix: copy the data first"
for part in "$data" ${log:+"$log"}; do
  ! find_kept "$part" "$suffix" || [ ! -e "$kept_dir/.quorate-incoming" ] ||
    refuse copy-verified "the copy in $kept_dir was never verified: copy it again with exact"
done
