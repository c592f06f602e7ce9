#!/bin/sh
# Succeeds if a snapshot certainly has neither a lease nor Patroni's keys, so that no etcd has to be started from it.
#
# The root page of a bbolt file lists its buckets. An empty bucket is stored there after its name, as 24 zero bytes
# and the header of a leaf page with no entries. Any other layout counts as "may have leases".
# Source: bbolt, `Meta`, `InBucket` and `Page` in internal/common.
#
# Argument: the snapshot file.

snapshot=$1
number() { od -An -tu"$2" -j"$1" -N"$2" "$snapshot" | tr -d ' '; }

size=$(number 24 4)
[ "${size:-0}" -ge 1024 ] || exit 1
meta=0
[ "$(number 64 8)" -ge "$(number $((size + 64)) 8)" ] || meta=$size
od -An -v -tx1 -j$(($(number $((meta + 32)) 8) * size)) -N"$size" "$snapshot" | tr -d ' \n' |
  grep -Eq '6c656173650{48}02000000' || exit 1
LC_ALL=C grep -aqF -e /initialize -e quorate/patroni/ "$snapshot"
[ $? -eq 1 ]
