#!/bin/sh
# Restores the original file that file-write.sh saved, or removes the file if file-write.sh created it.
#
# The current file may have been edited in the meantime, so it is saved as KEPT/undone.
#
# Arguments: KEPT STEP, as for file-write.sh

. ../host/files/put-file.sh
. ../host/files/owner-function.sh
. ../host/files/undo-functions.sh
kept=$1 step=$2
[ -e "$kept/target" ] || exit 0
path=$(cat "$kept/target") || exit 1
# Releases up to 0.3.0 wrote no checksum, but they flushed this copy.
[ ! -e "$kept/former" ] || [ ! -e "$kept/former.sum" ] || check_copy "$kept/former" "$path"
# The user has deleted a damaged copy, which does not mean that there was no file.
[ -e "$kept/former" ] || [ ! -e "$kept/former.sum" ] || { remove_entry "$kept/target" && remove_entry "$kept/former.sum"; exit; }
umask 077
if [ -f "$path" ] && ! cmp -s "$path" "$kept/former"; then
  rm -f "$kept/undone" && cp -a "$path" "$kept/undone" && flush_entry "$kept/undone" || exit 1
fi
if [ -e "$kept/former" ]; then
  [ ! -d "$path" ] || { echo "$path is now a directory." >&2; exit 1; }
  candidate=$(mktemp "$(dirname "$path")/.quorate-XXXXXX") || exit 1
  trap 'rm -f "$candidate"' EXIT
  trap 'exit 1' HUP INT TERM
  cp -a "$kept/former" "$candidate" && put "$candidate" "$path" || exit 1
  chown "$(owner_of "$kept/former")" "$path" && chmod "$(stat -c %a "$kept/former")" "$path" && flush "$path" || exit 1
else
  rm -f "$path" && flush_entry "$path" || exit 1
fi
rm -f "$kept"/step-* && make_marker "$kept/$step" && remove_entry "$kept/target" && remove_entry "$kept/former" "$kept/former.sum"
