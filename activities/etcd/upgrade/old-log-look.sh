#!/bin/sh
# Arguments: data directory, directory of the log. The name of a snapshot ends with its raft index, and the name of a log
# segment with its first index, both as 16 hex digits. An entry in the old format has the bytes `PUT` and 0x1A.

newest=
for file in "$1"/member/snap/*.snap; do [ -f "$file" ] && newest=$file; done
version=
index=0000000000000000
if [ -n "$newest" ]; then
  version=$(LC_ALL=C tr -cd '[:print:]' <"$newest" | LC_ALL=C sed -n 's/.*"Path":"\/0\/version"[^{}]*"Value":"\([0-9.]*\)".*/\1/p')
  index=$(basename "$newest" .snap)
  index=$(printf '%s' "$index" | cut -d - -f 2)
fi
first=
for file in "$2"/*.wal; do
  [ -f "$file" ] || continue
  begins=$(basename "$file" .wal | cut -d - -f 2)
  if [ -z "$first" ] || expr "x$begins" '<=' "x$index" >/dev/null; then first=$file; fi
done
[ -n "$first" ] || { echo "there is no log segment in $2" >&2; exit 1; }
old=no
from=no
for file in "$2"/*.wal; do
  [ "$file" != "$first" ] || from=yes
  [ "$from" = yes ] || continue
  if LC_ALL=C grep -qF "$(printf 'PUT\032')" "$file"; then old=yes; fi
done
printf 'snapshot=%s\nold=%s\n' "$version" "$old"
