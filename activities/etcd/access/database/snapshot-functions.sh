#!/bin/sh
# Functions that check a snapshot file on its host.
#
#   snapshot_status FILE            prints the status of a snapshot as JSON
#   verify_snapshot FILE [SHA256]   prints `status JSON` and `verified SIZE SHA256`, or exits with code 85; without
#                                   Python, it reads the file an extra time unless SHA256 is given
#
# Both read `bin`, the directory of the etcd binaries. They overwrite `size`, `expected`, `found`, `seen` and `why`.
#
# A snapshot is a database, whose size is a multiple of 512 bytes, followed by its SHA-256. `verify_snapshot` checks
# that SHA-256, because `etcdutl snapshot status` does not. That command opens the file read-only, so it can run at the
# same time. Source: etcd 3.5 to 3.7, `Status` in etcdutl/snapshot/v3_snapshot.go.

. ../../../host/files/digest-function.sh
. ../../../host/files/python-function.sh
. ../host/exit-functions.sh

# Prints the SHA-256 of a file both without and with its last 32 bytes, in a single pass. Arguments: file, size.
both_digests='
import hashlib, sys
file, left, digest = open(sys.argv[1], "rb"), int(sys.argv[2]) - 32, hashlib.sha256()
for at in range(0, left, 65536):
  digest.update(file.read(min(65536, left - at)))
data = digest.hexdigest()
digest.update(file.read())
print("data %s\nwhole %s" % (data, digest.hexdigest()))
'

bytes_of() { wc -c <"$1" | tr -d ' '; }

# Prints `progress TEXT: BYTES/BYTES` once a second, until the script exits or kills `growth_pid`. Arguments: text, the
# growing file, a file of its final size.
show_growth() {
  while sleep 1 && kill -0 $$; do
    [ ! -f "$2" ] || echo "progress $1: $(bytes_of "$2")/$(bytes_of "$3")"
  done 2>/dev/null &
  # shellcheck disable=SC2034 # The sourcing script reads it.
  growth_pid=$!
}

snapshot_status() {
  # shellcheck disable=SC2154 # The sourcing script sets `bin`.
  if [ -x "$bin/etcdutl" ]; then "$bin/etcdutl" snapshot status -w json "$1"
  else ETCDCTL_API=3 "$bin/etcdctl" snapshot status -w json "$1" 2>/dev/null; fi
}

verify_snapshot() {
  [ -f "$1" ] || fail "$1 does not exist"
  size=$(bytes_of "$1")
  { [ "$size" -gt 32 ] && [ $((size % 512)) -eq 32 ]; } || fail "the snapshot is incomplete: it is $size bytes long"
  expected=$(tail -c 32 "$1" | od -An -v -tx1 | tr -d ' \n')
  found=$(
    snapshot_status "$1" 2>&1 | sed 's/^/status /' &
    if ! in_python "$both_digests" "$1" "$size"; then
      { if [ -n "$2" ]; then echo "$2"; else digest <"$1"; fi; } | sed 's/^/whole /' &
      head -c $((size - 32)) "$1" | digest | sed 's/^/data /'
    fi
    wait
  )
  seen=$(echo "$found" | sed -n 's/^data //p')
  [ "$expected" = "$seen" ] || fail "the snapshot is corrupted: its SHA-256 is $seen, but the checksum in its last 32 bytes is $expected"
  why=$(echo "$found" | sed -n 's/^status //p' | tail -n 1)
  echo "$found" | grep '^status {' || fail "etcdutl cannot read the snapshot${why:+: $why}"
  echo "verified $size $(echo "$found" | sed -n 's/^whole //p')"
}
