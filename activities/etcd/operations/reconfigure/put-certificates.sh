#!/bin/sh
# Installs uploaded certificates and saves the old ones. Safe to run again.
#
# Arguments: STAGED KEPT PATH…
#   STAGED   the suffix of the uploaded files
#   KEPT     the suffix of the saved old files, for `keep_copy`
#   PATH     a final path
# Output: the paths of the replaced files.

. ../../../host/files/put-file.sh
. ../../../host/files/undo-functions.sh
staged=$1; kept=$2; shift 2
for path in "$@"; do
  [ -e "$path$staged" ] || { ! has_copy "$path$kept" || echo "$path"; continue; }
  keep_copy "$path" "$path$kept" && put "$path$staged" "$path" || exit 1
  echo "$path"
done
