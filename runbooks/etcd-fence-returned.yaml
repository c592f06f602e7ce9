# yaml-language-server: $schema=../docs/runbook.schema.json
runbook: 1
name: etcd-fence-returned
title: Fence hosts that come back after their cluster went on without them
situation: A host that was given up is back
description: |
  A host may be unreachable when its member is removed or its cluster is restored. If it comes back later, it can serve
  its old data to clients. The inventory lists such hosts under `leftOut`. When one of them answers again, the run stops
  etcd there, keeps it from starting, and sets its data aside without deleting it. The host then becomes a spare, and
  its API server, if it has one, uses the present members. Hosts that still do not answer stay under `leftOut`. Run this
  on a schedule while there are such hosts: `quorate schedule etcd-fence-returned --every 5m --input cluster=…`.
inputs:
  cluster: { type: cluster, description: The cluster that the hosts belonged to }
with:
  host: ${{ host }}

checks:
  - id: leftOut
    uses: inventory.leftOut

steps:
  - name: tell people about writes that are not in the cluster
    if: steps.leftOut.written.size() > 0
    notify:
      message: ${{ steps.leftOut.written.join(' ') }}
  - id: fence
    forEach: steps.leftOut.back
    as: host
    steps:
      - uses: service.stop # The stop comes first, because its guard refuses an etcd of another cluster.
        with: { forGood: true }
      - uses: service.disable
      - id: left
        uses: service.status
      - if: steps.left.dataDir != "absent"
        uses: dir.setAside
      - name: 'inventory: ${{ host }} is a spare'
        uses: inventory.return
  - if: steps.leftOut.back.size() > 0 # An API server there may still use the old member of its own host.
    call: etcd-after-change
  - name: no host serves another cluster
    onFailure: fail
    assert:
      - that: steps.leftOut.foreign.size() == 0
        else: ${{ steps.leftOut.foreign.join(' ') }} Nothing was changed there.

outputs:
  fenced: ${{ steps.leftOut.back }}
  away: ${{ steps.leftOut.away }}
  written: ${{ steps.leftOut.written }}
