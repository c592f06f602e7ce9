# yaml-language-server: $schema=../docs/runbook.schema.json
runbook: 1
name: etcd-finish-move
title: Finish or take back an interrupted move
situation: A run was interrupted
description: |
  A move that was terminated or aborted can leave a member between two hosts. The run compares the logs of its
  data on both. If the member has not run on the new host, it goes back to the old one, and etcd-migrate-node
  can move it again. Otherwise the old data is stale: the run fences the old host, corrects the inventory, and
  starts the member on the new one. It also corrects the inventory after a move by hand, or after a restore that
  ended before it had noted a member's new host. It sets data aside and never deletes it.

inputs:
  cluster:
    type: cluster
    description: The cluster the member belongs to
  member:
    type: member
    description: The member that was being moved
  stable:
    type: duration
    default: 5s
    description: How long the member must stay healthy

cluster: ${{ inputs.cluster }}

steps:
  - id: before
    uses: etcd.survey
    with: { cluster: '${{ inputs.cluster }}', hash: false }
    onFailure: fail

  - name: 'a move of ${{ inputs.member }} was interrupted'
    onFailure: fail
    assert:
      - that: steps.before.moves.exists(m, m.member == inputs.member)
        else: '${{ inputs.member }} is not between two hosts. ${{ steps.before.advice[0] }}'

  - name: note what is left of the move
    set:
      move: '${{ steps.before.moves.filter(m, m.member == inputs.member)[0] }}'
      id: '${{ steps.before.etcd.byName[inputs.member].id }}'

  - name: the newest data of ${{ inputs.member }} is known
    onFailure: fail
    assert:
      - that: vars.move.way in ["finish", "back"]
        else: '${{ vars.move.why }} Nothing was changed. etcd-inspect names the next step.'

  - name: note where ${{ inputs.member }} stays, and which host it leaves
    set:
      stays: '${{ steps.before.hosts.filter(h, h.host == (vars.move.way == "back" ? vars.move.from : vars.move.to))[0] }}'
      leaves: '${{ steps.before.hosts.filter(h, h.host == (vars.move.way == "back" ? vars.move.to : vars.move.from))[0] }}'

  # Data of another member is not this run's to touch.
  - id: leave
    name: '${{ inputs.member }}: leave ${{ vars.leaves.host }}'
    if: '!vars.move.leaveOut && (vars.leaves.memberId == vars.id || vars.leaves.data == "none")'
    steps:
      - if: vars.leaves.service != "stopped"
        steps:
          - id: stop
            name: '${{ vars.leaves.host }}: stop etcd'
            uses: service.stop
            with: { cluster: '${{ inputs.cluster }}', host: '${{ vars.leaves.host }}', forGood: true }
          - id: again
            name: compare the data once more
            uses: etcd.survey
            with: { cluster: '${{ inputs.cluster }}', hash: false }
          - name: '${{ inputs.member }} has written nothing meanwhile'
            onFailure: fail
            assert:
              - that: steps.again.moves.exists(m, m.member == inputs.member && m.way == vars.move.way)
                else: '${{ inputs.member }} wrote on ${{ vars.leaves.host }} just before it stopped. Start this runbook again.'
      - id: fence
        name: '${{ vars.leaves.host }}: prevent etcd from starting'
        uses: service.disable
        with: { cluster: '${{ inputs.cluster }}', host: '${{ vars.leaves.host }}' }
      - id: aside
        name: '${{ vars.leaves.host }}: set the data directory aside'
        if: vars.leaves.data == "there"
        uses: dir.setAside
        with: { cluster: '${{ inputs.cluster }}', host: '${{ vars.leaves.host }}' }

  - id: putBack
    name: '${{ vars.stays.host }}: put the data directory back'
    if: vars.move.putBack != ""
    uses: dir.restore
    with:
      { cluster: '${{ inputs.cluster }}', host: '${{ vars.stays.host }}', path: '${{ vars.move.putBack }}' }

  - id: address
    name: '${{ inputs.member }}: tell the cluster its peer address'
    if: steps.before.etcd.byName[inputs.member].peerHost != vars.stays.host
    uses: etcd.member.update
    with: { cluster: '${{ inputs.cluster }}', member: '${{ inputs.member }}', host: '${{ vars.stays.host }}' }

  # The inventory comes before the start. If that fails, the member is an ordinary one that is down.
  - id: record
    name: 'inventory: ${{ inputs.member }} is on ${{ vars.move.to }}'
    if: vars.move.way == "finish" && !vars.move.leaveOut
    uses: inventory.move
    with: { cluster: '${{ inputs.cluster }}', member: '${{ inputs.member }}', host: '${{ vars.move.to }}' }

  - id: leftOut
    name: 'inventory: ${{ inputs.member }} is on ${{ vars.move.to }}, and ${{ vars.move.from }} is left out'
    if: vars.move.leaveOut
    steps:
      - uses: inventory.remove
        with:
          cluster: '${{ inputs.cluster }}'
          member: '${{ inputs.member }}'
          keepHost: false
          formerId: '${{ vars.move.formerId }}'
      - uses: inventory.add
        with:
          { cluster: '${{ inputs.cluster }}', member: '${{ inputs.member }}', host: '${{ vars.move.to }}' }

  - id: allow
    name: '${{ vars.stays.host }}: allow etcd to start'
    uses: service.enable
    with: { cluster: '${{ inputs.cluster }}', host: '${{ vars.stays.host }}' }

  - id: start
    name: '${{ inputs.member }}: start etcd on ${{ vars.stays.host }}'
    if: vars.stays.service != "running"
    uses: service.start
    with: { cluster: '${{ inputs.cluster }}', host: '${{ vars.stays.host }}' }

  - id: healthy
    name: '${{ inputs.member }} is healthy on ${{ vars.stays.host }}, and stays so'
    gate: etcd.inspect
    with: { cluster: '${{ inputs.cluster }}', hash: false, tolerate: [NOSPACE] }
    until: >-
      gate.byName[inputs.member].healthy && gate.byName[inputs.member].id == vars.id &&
      gate.byName[inputs.member].peerHost == vars.stays.host
    stable: ${{ inputs.stable }}
    every: 200ms
    timeout: 10m
    else: '${{ inputs.member }} did not become healthy. etcd-inspect names the cause'

  - name: update everything that depends on the membership
    if: vars.move.way == "finish"
    call: etcd-after-change
    with: { cluster: '${{ inputs.cluster }}' }

outputs:
  member: '${{ inputs.member }}'
  way: '${{ vars.move.way }}'
  host: '${{ vars.stays.host }}'
  because: '${{ vars.move.why }}'
