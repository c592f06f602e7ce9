#!/bin/sh
# Starts a cluster of one on a copy of the data of a stopped member, and takes a verified snapshot of it.
#
# Arguments, after those of throwaway-functions.sh:
#   data       the data directory, which does not change
#   copy       the path for the copy, which is removed on exit
#   name       the name of the member
#   snapshot   the file to write
#   log        the directory of a separate log, if there is one
# Output: the lines of `throwaway_report` and of `verify_snapshot`.

. ./throwaway-functions.sh
. ./copy-directory-function.sh
. ../backup/snapshot-functions.sh

data=$1 copy=$2 name=$3 snapshot=$4 log=$5

throwaway_clean() { rm -rf "$copy" "$snapshot.unverified" "$snapshot.unverified.part"; }
throwaway_begin
mkdir -p "$(dirname "$snapshot")" || exit 1
copy_directory "$data" "$copy" "$log"
throwaway_start "$copy" "$name" --force-new-cluster
throwaway_report
rm -f "$snapshot.unverified"
ctl snapshot save "$snapshot.unverified" >&2 || fail 'the snapshot of the copy failed'
throwaway_stop
verify_snapshot "$snapshot.unverified"
mv "$snapshot.unverified" "$snapshot" || exit 1
