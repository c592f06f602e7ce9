#!/bin/sh
# Restores a snapshot onto the data disk for restore.sh to use later. Does not change the existing data.
#
# Arguments: see stage-functions.sh.
# Output: `progress restoring: BYTES/BYTES` once a second, then `staged PATH`.

. ./stage-functions.sh

staged=$early staged_log=$early_log
show_growth restoring "$staged/member/snap/db" "$snapshot"
stage
kill "$growth_pid" 2>/dev/null
trap - EXIT
printf 'staged %s\n' "$staged"
