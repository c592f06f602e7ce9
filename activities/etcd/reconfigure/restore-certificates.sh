#!/bin/sh
# Undoes put-certificates.sh and removes any remaining uploaded files.
#
# Arguments: STAGED KEPT PATH…, as for put-certificates.sh
# Output: the paths of the restored files.

. ../../host/files/put-file.sh
staged=$1; kept=$2; shift 2
for path in "$@"; do
  rm -f "$path$staged"
  if [ -e "$path$kept" ]; then put "$path$kept" "$path" || exit 1; echo "$path"
  elif [ -e "$path$kept.none" ]; then rm -f "$path" "$path$kept.none" || exit 1; echo "$path"; fi
done
