#!/bin/sh
# Undoes put-certificates.sh and removes any remaining uploaded files.
#
# Arguments: STAGED KEPT PATH…, as for put-certificates.sh
# Output: the paths of the restored files.

. ../../../host/files/put-file.sh
. ../../../host/files/undo-functions.sh
staged=$1; kept=$2; shift 2
# Check all copies first, because a certificate is useless without its key.
for path in "$@"; do [ ! -e "$path$kept" ] || check_copy "$path$kept" "$path"; done
for path in "$@"; do
  remove_entry "$path$staged" || exit 1
  if [ -e "$path$kept" ]; then put "$path$kept" "$path" || exit 1; echo "$path"
  elif [ -e "$path$kept.none" ]; then rm -f "$path" && flush_entry "$path" || exit 1; echo "$path"; fi
  forget_copy "$path$kept" || exit 1
done
