#!/bin/sh
# Searches the part of the log that a member replays at startup for entries that a newer etcd cannot replay.
#
# Arguments:
#   data   the data directory
#   log    the WAL directory
#   what   `format` or `peers`
# Output: `snapshot=VERSION`, the cluster version in the newest raft snapshot or "", and `old=yes` or `old=no`.
# With `peers`, these are preceded by lines with the peer URLs from the snapshot and the log.
# Exit code: 1 if the log has no segments.
#
# A snapshot's name ends with its raft index and a segment's name with its first index, both as 16 hex digits.
# An old-format entry contains the bytes `PUT` and 0x1A. A membership change contains the member as JSON, after the
# tag `"` and a length (`Context` of ConfChange in raft.proto).

. ../../../host/files/python-function.sh

data=$1 log=$2 what=$3

# Prints the bytes around each member in a segment, ten times faster than `tr` splits the whole segment into lines.
around_members='
import mmap, os, sys
data = mmap.mmap(os.open(sys.argv[1], os.O_RDONLY), 0, prot=mmap.PROT_READ)
at = data.find(b"\"peerURLs\":[")
while at >= 0:
    os.write(1, data[max(0, at - 40):at] + data[at:at + 8192].partition(b"}")[0] + b"\n")
    at = data.find(b"\"peerURLs\":[", at + 1)
'

newest=
for file in "$data"/member/snap/*.snap; do [ -f "$file" ] && newest=$file; done
version=
index=0000000000000000
if [ -n "$newest" ]; then
  version=$(LC_ALL=C tr -cd '[:print:]' <"$newest" | LC_ALL=C sed -n 's/.*"Path":"\/0\/version"[^{}]*"Value":"\([0-9.]*\)".*/\1/p')
  [ "$what" = format ] || LC_ALL=C tr -cd '[:print:]' <"$newest" |
    LC_ALL=C grep -oE '/0/removed_members/[0-9a-f]+|/0/members/[0-9a-f]+/raftAttributes"[^{]*\{[^}]*'
  index=$(basename "$newest" .snap)
  index=$(printf '%s' "$index" | cut -d - -f 2)
fi
first=
for file in "$log"/*.wal; do
  [ -f "$file" ] || continue
  begins=$(basename "$file" .wal | cut -d - -f 2)
  if [ -z "$first" ] || expr "x$begins" '<=' "x$index" >/dev/null; then first=$file; fi
done
[ -n "$first" ] || { echo "no WAL segments found in $log" >&2; exit 1; }
old=no
from=no
for file in "$log"/*.wal; do
  [ "$file" != "$first" ] || from=yes
  [ "$from" = yes ] || continue
  if [ "$what" = peers ]; then
    { in_python "$around_members" "$file" || LC_ALL=C tr -s '\000' '\n' <"$file" | LC_ALL=C grep -aF '"peerURLs":['; } |
      LC_ALL=C grep -aoE '"..?\{"id":[0-9]+,"peerURLs":\[[^}]*' | LC_ALL=C sed 's/^.*{"id"/{"id"/'
  elif LC_ALL=C grep -qF "$(printf 'PUT\032')" "$file"; then old=yes; fi
done
printf 'snapshot=%s\nold=%s\n' "$version" "$old"
