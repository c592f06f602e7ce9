# yaml-language-server: $schema=../docs/runbook.schema.json
runbook: 1
name: etcd-fence-returned
title: Fence decommissioned hosts that have come back online
situation: A decommissioned host is back online
listed: diagnosis
description: |
  A host may be unreachable when its member is removed or its cluster is restored. If it comes back later, it can serve
  stale data to clients. The inventory lists such hosts under `leftOut`. When one of them responds again, the run stops
  etcd on it, prevents etcd from starting and moves its data aside without deleting it. The host then becomes a spare,
  and its API server, if any, is pointed at the current members. Hosts that are still unreachable stay under `leftOut`.
  The run also rewrites any fence that a power failure has damaged, or that was removed from an idle spare.
  After a recovery, workers stop and fence such hosts by themselves, and this runbook does the rest. For other hosts,
  run it on a schedule until none remain: `quorate schedule etcd-fence-returned --every 5m --input cluster=…`.
inputs:
  cluster: { type: cluster, description: The cluster that the hosts belonged to }
with:
  host: ${{ host }}

checks:
  - id: leftOut
    uses: inventory.leftOut

steps:
  - name: report writes that are missing from the cluster
    if: steps.leftOut.written.size() > 0
    notify:
      message: ${{ steps.leftOut.written.join(' ') }}
  - id: fence
    forEach: steps.leftOut.back
    as: host
    steps:
      - uses: service.stop # Stop first, because this action's guard rejects an etcd from a different cluster.
        with: { forGood: true }
      - uses: service.disable
      - id: left
        uses: service.status
      - if: steps.left.dataDir != "absent"
        uses: dir.setAside
      - name: 'inventory: ${{ host }} is a spare'
        uses: inventory.return
  - if: steps.leftOut.back.size() > 0 # The host's API server may still point at the old local member.
    call: etcd-after-change
  - id: rewrite
    forEach: steps.leftOut.damagedFences
    as: host
    steps:
      - name: '${{ host }}: rewrite the damaged fence'
        uses: service.disable
  - name: no host belongs to a different cluster
    onFailure: fail
    assert:
      - that: steps.leftOut.foreign.size() == 0
        else: ${{ steps.leftOut.foreign.join(' ') }} Nothing was changed there.

outputs:
  summary: >-
    ${{ steps.leftOut.back.size() > 0 ? "etcd is stopped and fenced on " + steps.leftOut.back.join(", ") + "." :
    "No decommissioned host was found to be back." }}
  highlights: [written, rewritten, unchecked, away]
  fenced: ${{ steps.leftOut.back }}
  rewritten: ${{ steps.leftOut.damagedFences }}
  unchecked: ${{ steps.leftOut.uncheckedFences }} # Their fences could not be read.
  away: ${{ steps.leftOut.away }}
  written: ${{ steps.leftOut.written }}
