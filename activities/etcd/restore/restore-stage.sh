#!/bin/sh
# Restores a snapshot onto the data disk for restore.sh to use later. Does not change the existing data.
#
# Arguments: see stage-functions.sh.
# Output: `staged PATH`.

. ./stage-functions.sh

staged=$early staged_log=$early_log
stage
trap - EXIT
printf 'staged %s\n' "$staged"
