# yaml-language-server: $schema=../docs/runbook.schema.json
runbook: 1
name: etcd-migrate-node
title: Move a member to another host by copying its data directory
situation: A host must be retired
listed: first
description: |
  The member keeps its ID, name and data, and gets a new address. To minimize its downtime, the run copies the data
  directory while the member is still running, then syncs the copy after stopping it. The old data directory is moved
  aside, never deleted. The run can be rolled back until the member has run on its new host. After that, the old data is
  stale, and you can only go back by moving the member again.
inputs:
  cluster: { type: cluster, description: The cluster the member belongs to }
  member: { type: member, description: The member to move }
  to: { type: host, description: The spare host to move the member to }
  stable: { type: duration, default: 10s, description: How long the moved member must stay healthy }
  maxLag: { type: integer, default: 100, min: 1, description: 'Maximum lag of a healthy member, in log entries' }
with:
  member: ${{ inputs.member }}
  from: ${{ vars.old.host }}
  to: ${{ inputs.to }}
  host: ${{ inputs.to }}
  maxLag: ${{ inputs.maxLag }}

checks:
  - id: before
    call: etcd.can-spare
    with: { single: false, oneVersion: true }
  - name: ${{ inputs.member }} is a member
    assert:
      - that: inputs.member in steps.before.byName
        else: ${{ inputs.cluster }} has no member named ${{ inputs.member }}.
  - id: destination
    name: '${{ inputs.to }}: check that ${{ inputs.member }} can run there'
    uses: etcd.destination.check
    with: { matching: true }
    else: ${{ inputs.member }} cannot be moved to ${{ inputs.to }}
  - set:
      old: ${{ steps.before.byName[inputs.member] }}
  - id: clients
    uses: etcd.clients
    with:
      leaving: ${{ [vars.old.host] }}
      joining: ${{ [inputs.to] }}

steps:
  - phase: Copy the data while the member is running
  - id: consent
    name: move ${{ inputs.member }}
    approve:
      covers: { harm: disruption }
      whenRequired: disruption
      consequences:
        - ${{ steps.clients.consequences }}
        - { kind: change, text: 'move ${{ inputs.member }} from ${{ vars.old.host }} to ${{ inputs.to }}.' }
        - { kind: effect, text: 'Failure tolerance while it is down: ${{ steps.before.margin - 1 }}.' }
        - { kind: undo, text: 'To undo a finished move, move the member back.' }
  - call: etcd.retire-endpoint
    with: { clients: '${{ steps.clients }}' }
  - if: steps.destination.otherVersion
    call: etcd.match-version
  - id: warm # A copy of a running member may be inconsistent. It only speeds up the final sync after the stop.
    name: '${{ inputs.member }}: pre-copy the data directory'
    uses: dir.copy
    with: { exact: false, keepSnapshot: true }
    timeout: 4h
    undo: dir.copy.cancel # Also covers the final sync. It comes last, so a dead host cannot delay the member's start.
  - id: backup
    uses: etcd.backup
    with:
      received: ${{ steps.warm.snapshot }}
      avoid: ${{ vars.old.host }}
      onSpare: true

  - phase: Stop the member and complete the copy
    with:
      host: ${{ vars.old.host }}
      peerUrls: ${{ vars.old.peerUrls }}
  - call: etcd.hand-over
    with: { patience: 1m }
  - call: etcd.stop
    with: { alone: false }
  - parallel: # The member is down from here until it is started, so independent steps run in parallel.
      - id: copy
        name: '${{ inputs.member }}: sync the copy on ${{ inputs.to }}'
        uses: dir.copy
        with: { exact: true }
        timeout: 4h
      - call: etcd.leave-host

  - phase: Start the member on its new host
  - parallel:
      - id: aside # Rename the old data directory so that etcd cannot start from it.
        uses: dir.setAside
        with:
          host: ${{ vars.old.host }}
        undo: dir.restore
      - id: activate
        uses: dir.activate
        undo: dir.deactivate
      - id: configuration
        name: '${{ inputs.to }}: write the configuration'
        uses: etcd.config.write
        with:
          from: ${{ vars.old.host }}
        undo: etcd.config.restore
  - call: etcd.start-copy
  - name: ${{ inputs.member }} rejoins from ${{ inputs.to }}
    call: etcd.healthy-again
    with:
      id: ${{ vars.old.id }}
      clusterId: ${{ steps.before.clusterId }}
      movedTo: ${{ inputs.to }}
      soak: ${{ inputs.stable }}
    noReturn: >-
      ${{ inputs.member }} has run on ${{ inputs.to }}, so the data on ${{ vars.old.host }} is stale and must never be
      used again. To go back, move the member again.

  - phase: Compare the data and record the move
  - id: after # This reads every member's keys, so it is a separate step and not part of the polling above.
    name: all members have the same data
    gate: etcd.inspect
    with:
      at: '${{ {inputs.member: inputs.to} }}'
    until: gate.agree && gate.comparable
    every: 500ms
    timeout: 2m
  - id: record
    name: 'inventory: ${{ inputs.member }} is on ${{ inputs.to }}'
    uses: inventory.move
  - id: told
    call: etcd-after-change
  - id: database
    call: etcd.patroni-outcome
    with: { before: '${{ steps.clients.patroni }}' }

outputs:
  summary: >-
    ${{ inputs.member }} is serving on ${{ inputs.to }} instead of ${{ vars.old.host }}, with the same data as the
    others. Its old data is in `${{ vars.old.host }}:${{ steps.aside.path }}`.
  highlights: [patroni]
  member: ${{ inputs.member }}
  id: ${{ vars.old.id }}
  from: ${{ vars.old.host }}
  to: ${{ inputs.to }}
  revision: ${{ steps.after.revision }}
  hash: ${{ steps.after.hash }}
  agree: ${{ steps.after.agree }}
  setAside: ${{ steps.aside.path }}
  backup: ${{ steps.backup.path }}
  backupHost: ${{ steps.backup.host }}
  bytesCopied: ${{ steps.warm.bytesSent + steps.copy.bytesSent }}
  endpointsBefore: ${{ steps.clients.before }}
  endpoints: ${{ steps.clients.after }}
  connected: ${{ steps.clients.connected }}
  patroni: ${{ steps.database.lines }}
  todo: ${{ steps.clients.todo }}
