#!/bin/sh
# Validates, installs and reloads a new configuration file. Restores the previous file if the reload fails.
#
# STEM.quorate-unloaded exists between the replacement and the reload, so that a retry after an interruption also
# reloads.
#
# Arguments: PATH STEM RUN LOADED WORDS CHECK… RELOAD…
#   PATH     the file
#   STEM     the common path prefix of the auxiliary files stored next to it
#   RUN      the run's key; the previous file is saved as STEM.quorate-RUN
#   LOADED   `now`, or `later` if the program reloads the file automatically
#   WORDS    the number of words in CHECK
#   CHECK    a command that receives the path of the new file as its last argument; may be empty
#   RELOAD   a command that makes the program load the file; may be empty
# Stdin: the new content.
# Exit codes: 80 the check failed; 81 the reload failed.

. ../../../host/files/put-file.sh
. ../../../host/files/undo-functions.sh
path=$1; stem=$2; kept=$2.quorate-$3; loaded=$4; words=$5; shift 5
new=$stem.quorate-new; mark=$stem.quorate-unloaded; before=$stem.quorate-before
make_directory "$(dirname "$path")" || exit 1
rm -f "$new"
if [ -e "$path" ]; then cp -p "$path" "$new" || exit 1; fi
cat >"$new" || exit 1
checked() (
  count=$1; shift
  [ "$count" -gt 0 ] || exit 0
  left=$(($# - count)); i=0
  while [ "$i" -lt "$count" ]; do word=$1; shift; set -- "$@" "$word"; i=$((i + 1)); done
  shift "$left"
  command -v "$1" >/dev/null 2>&1 || { echo "not checked: $1 is not installed"; exit 0; }
  "$@" "$new"
)
if ! checked "$words" "$@" >&2; then
  remove_entry "$new"
  echo "the new $path is invalid; nothing was changed" >&2
  exit 80
fi
shift "$words"
keep_copy "$path" "$kept" || exit 1
rm -f "$before"
if [ -e "$path" ]; then cp -p "$path" "$before" || exit 1; fi
make_marker "$mark" && put "$new" "$path" || exit 1
if [ "$#" -gt 0 ] && ! "$@" >&2; then
  if [ -e "$before" ]; then put "$before" "$path"; else remove_entry "$path"; fi ||
    { echo "$1 failed with the new $path, and the previous file could not be restored from $before" >&2; exit 1; }
  [ ! -e "$path" ] || "$@" >/dev/null 2>&1
  remove_entry "$mark"
  echo "$1 failed with the new $path; the previous file was restored" >&2
  exit 81
fi
if [ "$loaded" = later ]; then remove_entry "$before"; else remove_entry "$before" "$mark"; fi
