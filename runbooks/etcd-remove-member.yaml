# yaml-language-server: $schema=../docs/runbook.schema.json
runbook: 1
name: etcd-remove-member
title: Permanently remove one member
situation: You need more or fewer members
description: |
  Use this for a member that has failed or is no longer needed. A healthy member transfers leadership if necessary, and
  is then removed and stopped. A failed member is fenced first. The data is moved aside, never deleted, and the host
  becomes a spare. After a healthy member is removed, the cluster must still tolerate one failure, unless you set a
  lower `margin`. etcd itself does not check this. To remove several members, use etcd-shrink. To replace a member, use
  etcd-replace-member.
inputs:
  cluster: { type: cluster, description: The cluster to remove the member from }
  member: { type: member, description: The member to remove }
  margin: { type: integer, default: 1, min: 0, description: Failure tolerance required after removing a healthy member }
  acknowledgeUnreachable:
    type: string
    repeatable: false
    pick: host
    default: ''
    description: The member's host, if SSH cannot reach it. You confirm that etcd is stopped and will stay stopped
  successor:
    {
      type: string,
      pick: host,
      default: '',
      description: 'The host of a member to be added next, for the notification',
    }
  backup: { type: boolean, default: true, description: Take a verified backup first }
  stable: { type: duration, default: 5s, description: How long the other members must stay healthy after the removal }
with:
  member: ${{ inputs.member }}
  host: ${{ vars.old.host }}
  from: ${{ inputs.member }}

checks:
  - id: before # A member with a full database still votes.
    uses: etcd.inspect
    with: { tolerate: [NOSPACE] }
    allowProblems: true
  - set:
      old: ${{ steps.before.byName[inputs.member] }}
      others: ${{ steps.before.members.filter(m, m.name != inputs.member) }}
      full: ${{ steps.before.raised.map(alarm, alarm.kind == "NOSPACE", alarm.member) }}
      aside: ''
      alarm: ''
  - set: # A member with no ID was already removed, manually or by an interrupted run. This run finishes the job.
      votes: ${{ vars.old.id != "" && !vars.old.isLearner }}
      failed: ${{ (!vars.old.healthy || inputs.member in vars.full) && !vars.old.isLearner }}
      alive: ${{ vars.others.filter(m, m.healthy).size() }}
      left: ${{ vars.others.filter(m, m.id != "" && !m.isLearner).size() }}
      why: ${{ vars.others.map(m, !m.healthy, m.why) }}
      astray: ${{ vars.others.filter(m, m.healthy && m.host != m.peerHost) }}
  - name: the remaining members maintain quorum
    assert:
      - that: steps.before.clusterId != "" && steps.before.leader != ""
        else: >-
          The members of ${{ inputs.cluster }} do not agree on a leader: ${{ steps.before.problems.join(' ') }}
          If quorum is lost, use etcd-recover: `quorate run etcd-recover -c ${{ inputs.cluster }}`.
      - that: vars.left > 0
        else: ${{ inputs.member }} is the only voting member of ${{ inputs.cluster }} and cannot be removed.
      - that: '!vars.votes || vars.alive >= vars.left / 2 + 1'
        else: >-
          Only ${{ vars.alive }} of the ${{ vars.left }} remaining voting members are healthy, which is not enough for
          quorum: ${{ vars.why.join('; ') }}.
      - that: '!vars.votes || vars.failed || vars.others.all(m, m.healthy && m.host == m.peerHost)'
        else: >-
          Fix or remove the other unhealthy members first:
          ${{ (vars.why + vars.astray.map(m, m.name + ' is not on the host listed in the inventory')).join('; ') }}.
      - that: '!vars.old.healthy || vars.others.all(m, !(m.name in vars.full))'
        else: >-
          An alarm is active: ${{ steps.before.alarms.join(', ') }}. Run etcd-maintenance first:
          `quorate run etcd-maintenance -c ${{ inputs.cluster }}`.
      - that: '!vars.votes || vars.failed || vars.alive - (vars.left / 2 + 1) >= inputs.margin'
        else: >-
          The remaining ${{ vars.left }} voting members would have a failure tolerance of ${{ vars.alive - (vars.left / 2 + 1) }},
          but margin requires ${{ inputs.margin }}. Add a member first, or run again with a lower margin.
  - id: old
    call: etcd.can-fence
    with:
      acknowledged: ${{ inputs.acknowledgeUnreachable }}
  - id: clients
    uses: etcd.clients
    with:
      leaving: ${{ [vars.old.host] }}
      joining: ${{ [inputs.successor].filter(host, host != "") }}
      down: ${{ steps.before.members.map(m, !m.healthy, m.host) }}

steps:
  - phase: Remove ${{ inputs.member }}
  - id: consent
    name: accept losing the writes that exist only on ${{ vars.old.host }}
    if: steps.old.ownWrites != ""
    approve:
      covers: { harm: data-loss, source: '${{ vars.old.host }}' }
      consequences:
        - kind: problem
          brief: The member on ${{ vars.old.host }} may have writes that ${{ inputs.cluster }} lacks.
          text: ${{ steps.old.ownWrites }} ${{ inputs.cluster }} is at revision ${{ steps.before.revision }}.
        - { kind: change, text: 'remove ${{ inputs.member }}.' }
        - { kind: loss, text: Writes that exist only in this data will be lost. }
        - { kind: undo, text: 'The removal cannot be undone, but the data directory on ${{ vars.old.host }} is kept.' }
  - call: etcd.retire-endpoint
    with: { clients: '${{ steps.clients }}', serves: '${{ vars.votes && !vars.failed }}' }
  - if: inputs.backup
    uses: etcd.backup
    with:
      onSpare: true
      orOnMember: true
      avoid: ${{ vars.old.host }}
  - id: failedOne # Fence a failed member before removing it, so that it cannot come back.
    if: vars.failed && steps.old.sshReachable
    steps:
      - if: steps.before.leader == inputs.member # A member with corrupted data can still be the leader.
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
      - name: another member is the leader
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
      ${{ inputs.member }} was removed, and its old data must never be used again. To add a new member on that host, use
      etcd-add-member.

  - phase: Clean up
  - id: healthyOne # A removed member usually exits by itself, but it could be restarted, so fence it.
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
  - uses: inventory.remove # An unreachable host does not become a spare, or every run would try to reach it.
    with:
      keepHost: ${{ steps.old.sshReachable }}
  - if: steps.before.raised.exists(alarm, alarm.member == inputs.member && alarm.kind != "NOSPACE")
    uses: etcd.alarm.disarm # etcd keeps the alarm of a removed member, and a CORRUPT alarm still blocks writes.
    with: { gone: true }
  - id: after
    name: the healthy members stay healthy
    gate: etcd.inspect
    with: { hash: false, tolerate: [NOSPACE] }
    until: >-
      gate.leader != "" && gate.margin >= 0 && gate.clusterId == steps.before.clusterId &&
      !(inputs.member in gate.byName) && vars.others.filter(m, m.healthy).all(m, gate.byName[m.name].healthy)
    stable: ${{ inputs.stable }}
    every: 200ms
  - id: space # Do not pause here. Maintenance cannot free space until this run releases the cluster.
    name: clear the NOSPACE alarm
    if: vars.full.size() > 0
    steps:
      - uses: etcd.alarm.disarm
    rescue:
      - set:
          alarm: ${{ inputs.member }} was removed, but a NOSPACE alarm may still block writes. ${{ failure.message }}
      - notify:
          message: ${{ vars.alarm }}
  - call: etcd-after-change
  - id: database
    call: etcd.patroni-outcome
    with: { before: '${{ steps.clients.patroni }}' }

outputs:
  summary: >-
    ${{ inputs.member }} is no longer a member of ${{ inputs.cluster }}, which has ${{ countOf(steps.after.voters,
    "voting member") }} and tolerates ${{ countOf(steps.after.margin, "failure") }}.
  highlights: [alarm, patroni]
  member: ${{ inputs.member }}
  id: ${{ vars.old.id }}
  host: ${{ vars.old.host }}
  setAside: ${{ vars.aside }}
  fenced: ${{ steps.old.sshReachable }}
  voters: ${{ steps.after.voters }}
  margin: ${{ steps.after.margin }}
  alarm: ${{ vars.alarm }}
  endpointsBefore: ${{ steps.clients.before }}
  endpoints: ${{ steps.clients.after }}
  connected: ${{ steps.clients.connected }}
  patroni: ${{ steps.database.lines }}
  todo: >-
    ${{ steps.clients.todo + (steps.old.sshReachable ? [] : ["When " + vars.old.host +
    " can be reached again: `quorate run etcd-fence-returned -c " + inputs.cluster + "`"]) }}
