#!/bin/sh
# Looks for entries in the format of etcd 3.5 in the part of the log that a member reads when it starts.
#
# Arguments:
#   data   the data directory
#   log    the directory of the log
# Output: `snapshot=VERSION`, the cluster version in the newest raft snapshot or "", and `old=yes` or `old=no`.
# Exit code: 1 if the log has no segment.
#
# The name of a snapshot ends with its raft index, and the name of a segment with its first index, both as 16 hex digits.
# An entry in the old format has the bytes `PUT` and 0x1A.

data=$1 log=$2

newest=
for file in "$data"/member/snap/*.snap; do [ -f "$file" ] && newest=$file; done
version=
index=0000000000000000
if [ -n "$newest" ]; then
  version=$(LC_ALL=C tr -cd '[:print:]' <"$newest" | LC_ALL=C sed -n 's/.*"Path":"\/0\/version"[^{}]*"Value":"\([0-9.]*\)".*/\1/p')
  index=$(basename "$newest" .snap)
  index=$(printf '%s' "$index" | cut -d - -f 2)
fi
first=
for file in "$log"/*.wal; do
  [ -f "$file" ] || continue
  begins=$(basename "$file" .wal | cut -d - -f 2)
  if [ -z "$first" ] || expr "x$begins" '<=' "x$index" >/dev/null; then first=$file; fi
done
[ -n "$first" ] || { echo "there is no log segment in $log" >&2; exit 1; }
old=no
from=no
for file in "$log"/*.wal; do
  [ "$file" != "$first" ] || from=yes
  [ "$from" = yes ] || continue
  if LC_ALL=C grep -qF "$(printf 'PUT\032')" "$file"; then old=yes; fi
done
printf 'snapshot=%s\nold=%s\n' "$version" "$old"
