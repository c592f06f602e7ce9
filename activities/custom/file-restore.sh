#!/bin/sh
# Restores the original file that file-write.sh saved, or removes the file if file-write.sh created it.
#
# The current file may have been edited in the meantime, so it is saved as KEPT/undone.
#
# Arguments: KEPT STEP, as for file-write.sh

. ../host/files/put-file.sh
. ../host/files/owner-function.sh
kept=$1 step=$2
[ -e "$kept/target" ] || exit 0
path=$(cat "$kept/target") || exit 1
umask 077
if [ -f "$path" ] && ! cmp -s "$path" "$kept/former"; then
  rm -f "$kept/undone" && cp -a "$path" "$kept/undone" || exit 1
fi
if [ -e "$kept/former" ]; then
  [ ! -d "$path" ] || { echo "$path is now a directory." >&2; exit 1; }
  candidate=$(mktemp "$(dirname "$path")/.quorate-XXXXXX") || exit 1
  trap 'rm -f "$candidate"' EXIT
  trap 'exit 1' HUP INT TERM
  cp -a "$kept/former" "$candidate" && sync "$candidate" && put "$candidate" "$path" || exit 1
  chown "$(owner_of "$kept/former")" "$path" && chmod "$(stat -c %a "$kept/former")" "$path" || exit 1
else
  rm -f "$path" || exit 1
fi
rm -f "$kept"/step-* && : >"$kept/$step" && rm -f "$kept/target" "$kept/former"
