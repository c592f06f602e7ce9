#!/bin/sh
# Restores a snapshot to a temporary directory and reports what a temporary etcd finds in it.
#
# Arguments, after those of throwaway-functions.sh:
#   snapshot   the snapshot file
#   work       the temporary directory, which is removed on exit
#   sample     the number of keys in the sample
# Output: the lines of `verify_snapshot` and `throwaway_report`. With a sample, also `sample JSON` with the keys, and
# `digests SHA256…` with the hashes of the first 50 base64-encoded values. The values never leave the host.

. ../../access/temporary/throwaway-functions.sh
. ../../../host/files/even-functions.sh
. ../../access/database/snapshot-functions.sh

snapshot=$1 work=$2 sample=$3

throwaway_clean() { remove_entry "$work"; }
throwaway_begin
rm -rf "$work" && mkdir -p "$work" || exit 1
verify_snapshot "$snapshot"
if [ -x "$bin/etcdutl" ]; then program=$bin/etcdutl; else program=$bin/etcdctl; fi
(run_evenly "$work/data/member/snap/db" 0 env ETCDCTL_API=3 "$program" snapshot restore "$snapshot" \
  --data-dir "$work/data" --name drill \
  --initial-cluster drill=http://127.0.0.1:1 --initial-advertise-peer-urls http://127.0.0.1:1 \
  --initial-cluster-token "quorate-drill-$$") >&2 || fail 'the backup could not be restored'
throwaway_start "$work/data" drill
throwaway_report
if [ "$sample" -gt 0 ]; then
  echo "sample $(ctl get '' --from-key --limit="$sample" --keys-only -w json)"
  tool='sha256sum'
  command -v sha256sum >/dev/null 2>&1 || tool='shasum -a 256'
  # Puts each key on its own line. etcdctl omits empty values. awk is used because a shell reads long lines slowly.
  echo "digests $(ctl get '' --from-key --limit=$((sample < 50 ? sample : 50)) -w json | tr '{' '\n' |
    awk -v tool="$tool" '/^"key":/ {
      value = ""
      at = index($0, "\"value\":\"")
      if (at) { value = substr($0, at + 9); value = substr(value, 1, index(value, "\"") - 1) }
      printf "%s", value | tool
      close(tool)
    }' | cut -c 1-64 | tr '\n' ' ')"
fi
throwaway_stop
