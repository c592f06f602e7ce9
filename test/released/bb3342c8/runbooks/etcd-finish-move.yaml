# yaml-language-server: $schema=../docs/runbook.schema.json
runbook: 1
name: etcd-finish-move
title: Finish or take back an interrupted move
situation: A run was interrupted
description: |
  A move that was terminated or aborted can leave a member between two hosts. The run compares the logs of its data on
  both. If the member has not run on the new host, it goes back to the old one, and etcd-migrate-node can move it again.
  Otherwise the old data is stale: the run fences the old host, corrects the inventory, and starts the member on the new
  one. It also corrects the inventory after a move by hand, or after a restore that ended before it had noted a member's
  new host. It sets data aside and never deletes it.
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
        else: ${{ inputs.member }} is not between two hosts. ${{ steps.before.advice[0] }}
  - set:
      move: ${{ steps.before.moves.filter(m, m.member == inputs.member)[0] }}
      id: ${{ steps.before.etcd.byName[inputs.member].id }}
  - name: the newest data of ${{ inputs.member }} is known
    assert:
      - that: vars.move.way in ["finish", "back"]
        else: ${{ vars.move.why }} Nothing was changed. etcd-inspect names the next step.
  - set:
      stays: >-
        ${{ steps.before.hosts.filter(h, h.host == (vars.move.way == "back" ? vars.move.from : vars.move.to))[0] }}
      leaves: >-
        ${{ steps.before.hosts.filter(h, h.host == (vars.move.way == "back" ? vars.move.to : vars.move.from))[0] }}

steps:
  - id: leave # Data of another member is not this run's to touch.
    name: '${{ inputs.member }}: leave ${{ vars.leaves.host }}'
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
            name: compare the data once more
            uses: etcd.survey
            with: { hash: false }
          - name: ${{ inputs.member }} has written nothing meanwhile
            onFailure: fail
            assert:
              - that: steps.again.moves.exists(m, m.member == inputs.member && m.way == vars.move.way)
                else: >-
                  ${{ inputs.member }} wrote on ${{ vars.leaves.host }} just before it stopped. Start this runbook
                  again.
      - id: fence
        uses: service.disable
      - id: aside
        if: vars.leaves.data == "there"
        uses: dir.setAside

  - phase: Start ${{ inputs.member }} where its newest data is
  - id: putBack
    if: vars.move.putBack != ""
    uses: dir.restore
    with:
      path: ${{ vars.move.putBack }}
  - id: address
    if: steps.before.etcd.byName[inputs.member].peerHost != vars.stays.host
    uses: etcd.member.update
  - id: record # The inventory comes before the start. If that fails, the member is an ordinary one that is down.
    name: 'inventory: ${{ inputs.member }} is on ${{ vars.move.to }}'
    if: vars.move.way == "finish" && !vars.move.leaveOut
    uses: inventory.move
  - id: leftOut
    name: 'inventory: ${{ inputs.member }} is on ${{ vars.move.to }}, and ${{ vars.move.from }} is left out'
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
    name: ${{ inputs.member }} is healthy on ${{ vars.stays.host }}, and stays so
    gate: etcd.inspect
    with: { hash: false, tolerate: [NOSPACE] }
    until: >-
      gate.byName[inputs.member].healthy && gate.byName[inputs.member].id == vars.id &&
      gate.byName[inputs.member].peerHost == vars.stays.host
    stable: ${{ inputs.stable }}
    every: 200ms
    timeout: 10m
    else: ${{ inputs.member }} did not become healthy. etcd-inspect names the cause
  - if: vars.move.way == "finish"
    call: etcd-after-change

outputs:
  member: ${{ inputs.member }}
  way: ${{ vars.move.way }}
  host: ${{ vars.stays.host }}
  because: ${{ vars.move.why }}
