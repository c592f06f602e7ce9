#!/bin/sh
# Restores a snapshot onto the data disk for restore.sh to use later. Does not change the existing data.
#
# Arguments: see stage-functions.sh.
# Output: `progress restoring: BYTES/BYTES` once a second, then `staged PATH`.

. ./stage-functions.sh

staged=$early staged_log=$early_log
while sleep 1 && kill -0 $$; do
  [ ! -f "$staged/member/snap/db" ] || echo "progress restoring: $(bytes_of "$staged/member/snap/db")/$(bytes_of "$snapshot")"
done 2>/dev/null &
stage
kill $! 2>/dev/null
trap - EXIT
printf 'staged %s\n' "$staged"
