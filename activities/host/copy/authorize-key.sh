#!/bin/sh
# Adds a transfer's key to ~/.ssh/authorized_keys, or removes it.
#
# The new file is read back and verified before it replaces the old one. The expiry time is in the system time zone and
# two hours ahead, which allows for a daylight saving time change. Source: sshd(8), AUTHORIZED_KEYS FILE FORMAT.
#
# Arguments: TAG [OPTIONS KEY]
#   TAG           all lines that end with this tag are removed
#   OPTIONS KEY   the line to add

. ../files/durable-functions.sh
tag=$1 options=$2 key=$3
umask 077
LC_ALL=C; export LC_ALL; unset TZ
fail() { echo "$1" >&2; exit 1; }
dir=$HOME/.ssh
file=$dir/authorized_keys lock=$dir/.quorate-lock new=$dir/authorized_keys.quorate.$$
# A power failure can leave the lock behind after the key has been removed.
[ $# -eq 3 ] || [ -d "$lock" ] || grep -q " $tag\$" "$file" 2>/dev/null || exit 0
[ ! -L "$file" ] || fail 'it is a symlink, which Quorate does not modify'
[ ! -e "$file" ] || { [ -O "$file" ] && [ -w "$file" ]; } || fail 'it is read-only or owned by another user'
make_directory "$dir" || exit 1
tries=0 missing=0
until why=$(mkdir "$lock" 2>&1); do
  [ -d "$lock" ] || missing=$((missing + 1))
  tries=$((tries + 1))
  if [ "$missing" -ge 3 ] || [ "$tries" -gt 100 ]; then fail "$why"; fi
  # No process holds the lock for as long as five seconds, so its owner must have died.
  [ "$tries" -ne 50 ] || rmdir "$lock" 2>/dev/null
  sleep 0.1 2>/dev/null || sleep 1
done
trap 'rm -f "$file".quorate.[0-9]*; rmdir "$lock"; flush "$dir"' EXIT
trap 'exit 1' HUP INT TERM XFSZ
text=
if [ -e "$file" ]; then text=$(sed "/ $tag\$/d" "$file") && cp -p "$file" "$new" || exit 1; fi
if [ $# -eq 3 ]; then
  end=$(($(date +%s) + 7200))
  end=$(date -d "@$end" +%Y%m%d%H%M 2>/dev/null || date -r "$end" +%Y%m%d%H%M) || exit 1
  text=$(printf '%s\n' ${text:+"$text"} "expiry-time=\"$end\",$options $key $tag")
fi
{ printf '%s\n' "$text" >"$new" && [ "$(cat "$new")" = "$text" ]; } || fail 'the new file could not be written completely'
commit "$new" "$file"
