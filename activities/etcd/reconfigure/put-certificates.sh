#!/bin/sh
# Puts uploaded certificates in place, and keeps the former ones. It can be repeated.
#
# Arguments: STAGED KEPT PATH…
#   STAGED   the suffix of the uploaded files
#   KEPT     the suffix of the former files; with `.none` after it, it means that there was no file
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
