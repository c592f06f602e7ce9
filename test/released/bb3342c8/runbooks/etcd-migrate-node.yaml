# yaml-language-server: $schema=../docs/runbook.schema.json
runbook: 1
name: etcd-migrate-node
title: Move a member to another host by copying its data directory
situation: A host has to go
description: |
  The member keeps its ID, its name and its data, and gets a new address. The run copies the data directory once while
  the member runs, and updates the copy after the stop, so that the stop is short. It sets the old data directory aside
  and never deletes it. The run can be rolled back until the member has run on its new host. After that, the old data is
  stale, and the only way back is another move.
inputs:
  cluster: { type: cluster, description: The cluster the member belongs to }
  member: { type: member, description: The member to move }
  to: { type: host, description: "The new host, one of the cluster's spares" }
  stable: { type: duration, default: 10s, description: How long the moved member must stay healthy }
  maxLag: { type: integer, default: 100, min: 1, description: How many log entries a healthy member may be behind }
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
    else: ${{ inputs.member }} cannot move to ${{ inputs.to }}
  - set:
      old: ${{ steps.before.byName[inputs.member] }}

steps:
  - phase: Copy the data while the member runs
  - if: has(steps.destination.otherVersion) && steps.destination.otherVersion
    call: etcd.match-version
  - id: warm # The copy of a running member may be inconsistent. It only shortens the exact copy after the stop.
    name: '${{ inputs.member }}: copy the data directory while it runs'
    uses: dir.copy
    with: { exact: false, keepSnapshot: true }
    timeout: 4h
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
  - parallel: # From here to the start, the member is down. Steps that do not need each other run at the same time.
      - id: copy
        name: '${{ inputs.member }}: make the copy on ${{ inputs.to }} exact'
        uses: dir.copy
        with: { exact: true }
        timeout: 4h
      - call: etcd.leave-host

  - phase: Start the member on its new host
  - parallel:
      - id: aside # The old data directory gets another name, so that etcd cannot start with it.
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
  - name: ${{ inputs.member }} joins from ${{ inputs.to }}
    call: etcd.healthy-again
    with:
      id: ${{ vars.old.id }}
      clusterId: ${{ steps.before.clusterId }}
      movedTo: ${{ inputs.to }}
      soak: ${{ inputs.stable }}
    noReturn: >-
      ${{ inputs.member }} has run on ${{ inputs.to }}, so the data on ${{ vars.old.host }} is stale and must never be
      started. To go back, move the member again.

  - phase: Compare the data, and note the move
  - id: after # This reads the keys of every member, so the run does it once and not while it waits.
    name: all members hold the same data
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

outputs:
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
