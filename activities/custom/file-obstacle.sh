#!/bin/sh
# Reports why a file cannot be written. Changes nothing.
#
# Arguments: `path PATH`, or `owner USER [GROUP]`
# Exit code 3: the file cannot be written, and stdout gives the reason.

found() { printf '%s\n' "$1"; exit 3; }
is_number() { case $1 in *[!0-9]*) return 1 ;; esac; }
if [ "$1" = owner ]; then
  is_number "$2" || id -u -- "$2" >/dev/null 2>&1 || found "user $2 does not exist. Create the user or correct the owner input."
  is_number "${3:-0}" || getent group "$3" >/dev/null && exit 0
  # Source: getent(1), EXIT STATUS.
  [ "$?" -eq 2 ] || exit 1
  found "group $3 does not exist. Create the group or correct the owner input."
fi
if [ -e "$2" ] || [ -L "$2" ]; then [ -f "$2" ] || found "$2 is not a regular file. Correct the path."; fi
[ -d "$(dirname "$2")" ] || found "the directory $(dirname "$2") does not exist. Create it in an earlier step."
directory=$(dirname "$(readlink -f -- "$2")")
[ -w "$directory" ] || found "$directory is not writable. Check its permissions and whether it is mounted read-only."
