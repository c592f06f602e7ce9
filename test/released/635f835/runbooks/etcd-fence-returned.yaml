# yaml-language-server: $schema=../docs/runbook.schema.json
runbook: 1
name: etcd-fence-returned
title: Fence hosts that come back after their cluster went on without them
description: |
  A host may be unreachable when its member is removed or its cluster is restored. If it comes back later, it
  can serve its old data to clients. The inventory lists such hosts under `leftOut`. When one of them answers
  again, the run stops etcd there, keeps it from starting, and sets its data aside without deleting it. The
  host then becomes a spare, and its API server, if it has one, uses the present members. Hosts that still do
  not answer stay under `leftOut`. Run this on a schedule while there are such hosts:
  `quorate schedule etcd-fence-returned --every 5m --input cluster=…`.

inputs:
  cluster:
    type: cluster
    description: The cluster that the hosts belonged to

cluster: ${{ inputs.cluster }}

steps:
  - id: leftOut
    uses: inventory.leftOut
    with: { cluster: '${{ inputs.cluster }}' }
    onFailure: fail

  - id: fence
    forEach: steps.leftOut.back
    as: host
    steps:
      # The stop comes first, because its guard refuses an etcd of another cluster.
      - name: '${{ host }}: stop the old etcd'
        uses: service.stop
        with: { cluster: '${{ inputs.cluster }}', host: '${{ host }}' }
      - name: '${{ host }}: prevent the old etcd from starting'
        uses: service.disable
        with: { cluster: '${{ inputs.cluster }}', host: '${{ host }}' }
      - id: left
        name: '${{ host }}: see what is left there'
        uses: service.status
        with: { cluster: '${{ inputs.cluster }}', host: '${{ host }}' }
      - name: '${{ host }}: set the old data aside'
        if: steps.left.dataDir != "absent"
        uses: dir.setAside
        with: { cluster: '${{ inputs.cluster }}', host: '${{ host }}' }
      - name: 'inventory: ${{ host }} is a spare'
        uses: inventory.return
        with: { cluster: '${{ inputs.cluster }}', host: '${{ host }}' }

  # An API server there may still use the old member of its own host.
  - if: steps.leftOut.back.size() > 0
    steps:
      - name: update everything that depends on the membership
        call: etcd-after-change
        with: { cluster: '${{ inputs.cluster }}' }

  - name: no host serves another cluster
    onFailure: fail
    assert:
      - that: steps.leftOut.foreign.size() == 0
        else: "${{ steps.leftOut.foreign.join(' ') }} Nothing was changed there."

outputs:
  fenced: '${{ steps.leftOut.back }}'
  away: '${{ steps.leftOut.away }}'
