#!/bin/sh
# Says why a file cannot be written. Changes nothing.
#
# Arguments: `path PATH`, or `owner USER [GROUP]`
# Exit code 3: there is an obstacle, and stdout has a sentence about it.

found() { printf '%s\n' "$1"; exit 3; }
is_number() { case $1 in *[!0-9]*) return 1 ;; esac; }
if [ "$1" = owner ]; then
  is_number "$2" || id -u -- "$2" >/dev/null 2>&1 || found "there is no user $2. Create it, or correct owner."
  is_number "${3:-0}" || getent group "$3" >/dev/null && exit 0
  # Source: getent(1), EXIT STATUS.
  [ "$?" -eq 2 ] || exit 1
  found "there is no group $3. Create it, or correct owner."
fi
if [ -e "$2" ] || [ -L "$2" ]; then [ -f "$2" ] || found "$2 is not a regular file. Correct the path."; fi
[ -d "$(dirname "$2")" ] || found "the directory $(dirname "$2") does not exist. Create it in an earlier step."
directory=$(dirname "$(readlink -f -- "$2")")
[ -w "$directory" ] || found "$directory cannot be written. Check its permissions, and whether it is read-only."
