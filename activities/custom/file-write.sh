#!/bin/sh
# Checks a text and puts it in place of a file. The first write of a run keeps the former file for file-restore.sh.
#
# Arguments: PATH KEPT STEP MODE OWNER CHECK…
#   KEPT    gets `former`, unless there is no file, and then `target`, the path without symbolic links
#   STEP    the name of a mark in KEPT, by which a repeated step knows that it has changed the file
#   MODE    in octal; if it is empty, the mode stays, and a created file gets 644
#   OWNER   USER or USER:GROUP; if it is empty, the owner stays
#   CHECK   a command that gets the path of the candidate as its last argument; may be empty
# Stdin: the text.

. ../host/files/put-file.sh
. ../host/files/owner-function.sh
path=$(readlink -f -- "$1") || { echo "The directory of $1 does not exist." >&2; exit 1; }
kept=$2 step=$3 mode=$4 owner=$5; shift 5
umask 077
candidate=$(mktemp "$(dirname "$path")/.quorate-XXXXXX") || exit 1
trap 'rm -f "$candidate"' EXIT
trap 'exit 1' HUP INT TERM
if [ -e "$path" ]; then
  : "${mode:=$(stat -c %a -- "$path")}"
  # The copy brings access lists and labels along. Source: GNU coreutils manual, "cp invocation", --archive.
  cp -a "$path" "$candidate" && chmod 600 "$candidate" && chown "$(owner_of "$path")" "$candidate" || exit 1
fi
# chown clears the bits for setuid and setgid, so chmod follows it. Source: chown(2).
set_rights() { { [ -z "$owner" ] || chown -- "$owner" "$1"; } && chmod "${mode:-644}" "$1"; }
cat >"$candidate" && set_rights "$candidate" || exit 1
if [ "$#" -gt 0 ] && ! "$@" "$candidate" >&2; then
  echo "The command in validate refuses the text, so $path was not changed." >&2
  exit 1
fi
mkdir -p "$kept" || exit 1
if [ ! -e "$kept/target" ]; then
  rm -f "$kept/former"
  [ ! -e "$path" ] || cp -a "$path" "$kept/former" || exit 1
  printf %s "$path" >"$kept/half" && mv "$kept/half" "$kept/target" || exit 1
fi
: >"$kept/$step" && sync "$candidate" "$kept" "$kept"/* && put "$candidate" "$path" && set_rights "$path"
