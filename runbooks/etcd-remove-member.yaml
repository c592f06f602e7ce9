# yaml-language-server: $schema=../docs/runbook.schema.json
runbook: 1
name: etcd-remove-member
title: Remove one member for good
situation: More members, or fewer
description: |
  Use this for a member that has failed or is no longer needed. A healthy member hands over its leadership, is removed,
  and then stopped. A failed member is fenced first. The run sets the data aside and never deletes it, and the host
  becomes a spare. After the removal of a healthy member, the cluster must still tolerate one failure, unless you set a
  lower `margin`. etcd itself has no such check. To remove several members, use etcd-shrink. To replace a member, use
  etcd-replace-member.
inputs:
  cluster: { type: cluster, description: The cluster to remove from }
  member: { type: member, description: The member to remove }
  margin: { type: integer, default: 1, min: 0, description: How many voters may still fail once a healthy one is gone }
  acknowledgeUnreachable:
    type: string
    pick: host
    default: ''
    description: The member's host if SSH cannot reach it. You confirm that etcd is stopped there and stays stopped
  backup: { type: boolean, default: true, description: Take a verified backup first }
  stable: { type: duration, default: 5s, description: How long the other members must stay healthy after the removal }
with:
  member: ${{ inputs.member }}
  host: ${{ vars.old.host }}
  from: ${{ inputs.member }}

checks:
  - id: before
    uses: etcd.inspect
    allowProblems: true
  - set:
      old: ${{ steps.before.byName[inputs.member] }}
      others: ${{ steps.before.members.filter(m, m.name != inputs.member) }}
      aside: ''
  - set: # A member without an ID was already removed, by hand or by an interrupted run. This run does the rest.
      votes: ${{ vars.old.id != "" && !vars.old.isLearner }}
      failed: ${{ !vars.old.healthy && !vars.old.isLearner }}
      alive: ${{ vars.others.filter(m, m.healthy).size() }}
      left: ${{ vars.others.filter(m, m.id != "" && !m.isLearner).size() }}
      why: ${{ vars.others.map(m, !m.healthy, m.why) }}
      astray: ${{ vars.others.filter(m, m.healthy && m.host != m.peerHost) }}
  - name: the others keep a quorum without it
    assert:
      - that: steps.before.clusterId != "" && steps.before.leader != ""
        else: >-
          The members of ${{ inputs.cluster }} do not agree on a leader: ${{ steps.before.problems.join(' ') }}
          If the quorum is lost, use etcd-recover.
      - that: vars.left > 0
        else: ${{ inputs.member }} is the only voter of ${{ inputs.cluster }} and cannot be removed.
      - that: '!vars.votes || vars.alive >= vars.left / 2 + 1'
        else: >-
          Only ${{ vars.alive }} of the ${{ vars.left }} remaining voters are healthy, which is no quorum:
          ${{ vars.why.join('; ') }}.
      - that: '!vars.votes || vars.failed || vars.others.all(m, m.healthy && m.host == m.peerHost)'
        else: >-
          Fix or remove the other unhealthy members first:
          ${{ (vars.why + vars.astray.map(m, m.name + ' is not on the host that the inventory names')).join('; ') }}.
      - that: '!vars.votes || vars.failed || vars.alive - (vars.left / 2 + 1) >= inputs.margin'
        else: >-
          The remaining ${{ vars.left }} voters would tolerate ${{ vars.alive - (vars.left / 2 + 1) }} failures, and
          margin asks for ${{ inputs.margin }}. Add a member first, or start again with a smaller margin.
  - id: old
    call: etcd.can-fence
    with:
      acknowledged: ${{ inputs.acknowledgeUnreachable }}

steps:
  - phase: Remove ${{ inputs.member }}
  - id: consent
    name: accept the loss of the writes that only ${{ vars.old.host }} has
    if: steps.old.ownWrites != ""
    approve:
      covers: { harm: disruption }
      brief: |
        The member on ${{ vars.old.host }} may have writes that ${{ inputs.cluster }} lacks.
        Proposed: remove it.
        Data loss: those writes, of unknown number. Its data directory is kept, but the removal cannot be undone.
      message: |
        ${{ steps.old.ownWrites }} **Writes that only this data has will be lost** to ${{ inputs.cluster }}, which is at
        revision ${{ steps.before.revision }}. Their number is unknown. The directory is set aside on
        ${{ vars.old.host }}, not deleted.
  - if: inputs.backup
    uses: etcd.backup
    with:
      onSpare: true
      orOnMember: true
      avoid: ${{ vars.old.host }}
  - id: failedOne # A failed member is fenced before its removal, so that it cannot come back.
    if: vars.failed && steps.old.sshReachable
    steps:
      - if: steps.before.leader == inputs.member # A member with wrong data can still be the leader.
        uses: etcd.leader.move
        onFailure: continue
      - uses: service.stop
        with: { forGood: true }
      - uses: service.disable
        undo: service.enable
  - id: leadership
    if: '!vars.failed && vars.votes && steps.before.leader == inputs.member'
    steps:
      - uses: etcd.leader.move
      - name: another member leads
        gate: etcd.inspect
        with: { hash: false }
        until: gate.healthy && gate.leader != "" && gate.leader != inputs.member
        every: 200ms
        timeout: 1m
  - id: remove
    if: vars.old.id != ""
    uses: etcd.member.remove
    with:
      id: ${{ vars.old.id }}
      margin: ${{ inputs.margin }}
    noReturn: >-
      ${{ inputs.member }} was removed. Its old data must never be started. To have a member there again, use
      etcd-add-member.

  - phase: Clear up after it
  - id: healthyOne # A removed member usually stops by itself, but it could be started again, so the run fences it.
    if: '!vars.failed && steps.old.sshReachable'
    steps:
      - uses: service.stop
        with: { forGood: true }
      - uses: service.disable
  - id: data
    if: steps.old.sshReachable
    steps:
      - id: left
        uses: service.status
      - if: steps.left.dataDir != "absent"
        steps:
          - id: aside
            uses: dir.setAside
          - set:
              aside: ${{ steps.aside.path }}
  - uses: inventory.remove # A host that does not answer does not become a spare: every run would try to reach it.
    with:
      keepHost: ${{ steps.old.sshReachable }}
  - if: steps.before.raised.exists(alarm, alarm.member == inputs.member)
    uses: etcd.alarm.disarm # etcd keeps the alarm of a removed member, and a CORRUPT alarm still blocks writes.
  - id: after
    name: the healthy members stay healthy
    gate: etcd.inspect
    with: { hash: false }
    until: >-
      gate.leader != "" && gate.margin >= 0 && gate.clusterId == steps.before.clusterId &&
      !(inputs.member in gate.byName) && vars.others.filter(m, m.healthy).all(m, gate.byName[m.name].healthy)
    stable: ${{ inputs.stable }}
    every: 200ms
  - call: etcd-after-change

outputs:
  member: ${{ inputs.member }}
  id: ${{ vars.old.id }}
  host: ${{ vars.old.host }}
  setAside: ${{ vars.aside }}
  fenced: ${{ steps.old.sshReachable }}
  voters: ${{ steps.after.voters }}
  margin: ${{ steps.after.margin }}
