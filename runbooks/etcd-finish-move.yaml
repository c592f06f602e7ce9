# yaml-language-server: $schema=../docs/runbook.schema.json
runbook: 1
name: etcd-finish-move
title: Finish or roll back an interrupted move
situation: A run was interrupted
listed: diagnosis
description: |
  A terminated or aborted move can leave a member halfway between two hosts. The run compares the member's raft logs on
  both hosts. If the member has not run on the new host, it is returned to the old one, and you can move it again with
  etcd-migrate-node. Otherwise the old data is stale, so the run fences the old host, updates the inventory and starts
  the member on the new host. It also updates the inventory after a manual move, or after a restore that stopped before
  recording a member's new host. Data is moved aside, never deleted.
inputs:
  cluster: { type: cluster, description: The cluster the member belongs to }
  member: { type: member, description: The member that was being moved }
  stable: { type: duration, default: 5s, description: How long the member must stay healthy }
with:
  member: ${{ inputs.member }}
  host: ${{ vars.stays.host }}

checks:
  - id: before
    uses: etcd.survey
    with: { hash: false }
  - name: a move of ${{ inputs.member }} was interrupted
    assert:
      - that: steps.before.moves.exists(m, m.member == inputs.member)
        else: ${{ inputs.member }} has no unfinished move. ${{ steps.before.advice[0] }}
  - set:
      move: ${{ steps.before.moves.filter(m, m.member == inputs.member)[0] }}
      id: ${{ steps.before.etcd.byName[inputs.member].id }}
  - name: the latest data of ${{ inputs.member }} is identified
    assert:
      - that: vars.move.way in ["finish", "back"]
        else: ${{ vars.move.why }} Nothing was changed. Run etcd-inspect for the next step.
  - set:
      stays: >-
        ${{ steps.before.hosts.filter(h, h.host == (vars.move.way == "back" ? vars.move.from : vars.move.to))[0] }}
      leaves: >-
        ${{ steps.before.hosts.filter(h, h.host == (vars.move.way == "back" ? vars.move.to : vars.move.from))[0] }}

steps:
  - id: leave # Never modify data that belongs to another member.
    name: '${{ inputs.member }}: clean up ${{ vars.leaves.host }}'
    if: '!vars.move.leaveOut && (vars.leaves.memberId == vars.id || vars.leaves.data == "none")'
    with:
      host: ${{ vars.leaves.host }}
    steps:
      - if: vars.leaves.service != "stopped"
        steps:
          - id: stop
            uses: service.stop
            with: { forGood: true }
          - id: again
            name: compare the data again
            uses: etcd.survey
            with: { hash: false }
          - name: ${{ inputs.member }} has no new writes
            onFailure: fail
            assert:
              - that: steps.again.moves.exists(m, m.member == inputs.member && m.way == vars.move.way)
                else: >-
                  ${{ inputs.member }} wrote data on ${{ vars.leaves.host }} just before it stopped. Run this runbook
                  again.
      - id: fence
        uses: service.disable
      - id: aside
        if: vars.leaves.data == "there"
        uses: dir.setAside

  - phase: Start ${{ inputs.member }} on the host with its latest data
  - id: putBack
    if: vars.move.putBack != ""
    uses: dir.restore
    with:
      path: ${{ vars.move.putBack }}
  - id: address
    if: steps.before.etcd.byName[inputs.member].peerHost != vars.stays.host
    uses: etcd.member.update
  - id: record # Update the inventory first. If the member then fails to start, it is like any stopped member.
    name: 'inventory: ${{ inputs.member }} is on ${{ vars.move.to }}'
    if: vars.move.way == "finish" && !vars.move.leaveOut
    uses: inventory.move
  - id: leftOut
    name: 'inventory: ${{ inputs.member }} is on ${{ vars.move.to }}, ${{ vars.move.from }} is decommissioned'
    if: vars.move.leaveOut
    steps:
      - uses: inventory.remove
        with:
          keepHost: false
          formerId: ${{ vars.move.formerId }}
      - uses: inventory.add
        with:
          host: ${{ vars.move.to }}
  - id: allow
    uses: service.enable
  - id: start
    name: '${{ inputs.member }}: start etcd on ${{ vars.stays.host }}'
    if: vars.stays.service != "running"
    uses: service.start
  - id: healthy
    name: ${{ inputs.member }} is healthy and stable on ${{ vars.stays.host }}
    gate: etcd.inspect
    with: { hash: false, tolerate: [NOSPACE] }
    until: >-
      gate.byName[inputs.member].healthy && gate.byName[inputs.member].id == vars.id &&
      gate.byName[inputs.member].peerHost == vars.stays.host
    stable: ${{ inputs.stable }}
    every: 200ms
    timeout: 10m
    else: ${{ inputs.member }} did not become healthy. Run etcd-inspect to find the cause
  - if: vars.move.way == "finish"
    call: etcd-after-change

outputs:
  summary: >-
    ${{ inputs.member }} is serving on ${{ vars.stays.host }}. ${{ vars.move.why }}
  member: ${{ inputs.member }}
  way: ${{ vars.move.way }}
  host: ${{ vars.stays.host }}
  because: ${{ vars.move.why }}
