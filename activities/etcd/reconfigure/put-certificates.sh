#!/bin/sh
# Installs uploaded certificates and saves the old ones. Safe to run again.
#
# Arguments: STAGED KEPT PATH…
#   STAGED   the suffix of the uploaded files
#   KEPT     the suffix of the saved old files; a file ending in KEPT.none records that there was no old file
#   PATH     a final path
# Output: the paths of the replaced files.

. ../../host/files/put-file.sh
staged=$1; kept=$2; shift 2
for path in "$@"; do
  [ -e "$path$staged" ] || { [ ! -e "$path$kept" ] && [ ! -e "$path$kept.none" ] || echo "$path"; continue; }
  if [ ! -e "$path$kept" ] && [ ! -e "$path$kept.none" ]; then
    if [ -e "$path" ]; then cp -p "$path" "$path$kept.half" && mv "$path$kept.half" "$path$kept" || exit 1
    else : >"$path$kept.none" || exit 1; fi
  fi
  put "$path$staged" "$path" || exit 1
  echo "$path"
done
