#!/bin/sh
# Validates new contents and replaces a file with them. The first write in a run saves the original for file-restore.sh.
#
# Arguments: PATH KEPT STEP MODE OWNER CHECK…
#   KEPT    receives `former` (the original file, if any) and then `target` (the path with symbolic links resolved)
#   STEP    the name of a marker file in KEPT; it shows a retried step that the change was already made
#   MODE    in octal; if empty, the mode is preserved, and a new file gets 644
#   OWNER   USER or USER:GROUP; if empty, the owner is preserved
#   CHECK   an optional command that receives the path of the candidate file as its last argument
# Stdin: the new contents.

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
  # Copying preserves ACLs and security labels. Source: GNU coreutils manual, "cp invocation", --archive.
  cp -a "$path" "$candidate" && chmod 600 "$candidate" && chown "$(owner_of "$path")" "$candidate" || exit 1
fi
# chown clears the setuid and setgid bits, so chmod must come after it. Source: chown(2).
set_rights() { { [ -z "$owner" ] || chown -- "$owner" "$1"; } && chmod "${mode:-644}" "$1"; }
cat >"$candidate" && set_rights "$candidate" || exit 1
if [ "$#" -gt 0 ] && ! "$@" "$candidate" >&2; then
  echo "The validate command rejected the new contents, so $path was not changed." >&2
  exit 1
fi
make_directory "$kept" || exit 1
if [ ! -e "$kept/target" ]; then
  rm -f "$kept/former" "$kept/former.sum"
  [ ! -e "$path" ] || { cp -a "$path" "$kept/former" && cksum <"$kept/former" >"$kept/former.sum"; } || exit 1
  flush_entry "$kept/former" "$kept/former.sum" && printf %s "$path" | write_whole "$kept/target" || exit 1
fi
make_marker "$kept/$step" && put "$candidate" "$path" && set_rights "$path" && flush "$path"
