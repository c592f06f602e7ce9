#!/bin/sh
# Restores a snapshot on the disk of the data, for a later restore.sh. Does not change the data.
#
# Arguments: those of stage-functions.sh.
# Output: `staged PATH`.

. ./stage-functions.sh

staged=$early staged_log=$early_log
stage
trap - EXIT
printf 'staged %s\n' "$staged"
