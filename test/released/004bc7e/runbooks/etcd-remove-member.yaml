# yaml-language-server: $schema=../docs/runbook.schema.json
runbook: 1
name: etcd-remove-member
title: Remove one member for good
description: |
  For a member that is dead, or one too many. A member that is well hands its leadership over, is removed and then
  stopped; one that has failed is fenced first. Its data is set aside, never deleted, and its host stays as a
  spare. etcd itself would let a cluster of two lose one of them: here a healthy member goes only when those that
  are left can lose one more, unless the run says less. To shrink by several use etcd-shrink; to have a new one in
  its place, etcd-replace-member.

inputs:
  cluster:
    type: cluster
    description: The cluster to remove from
  member:
    type: member
    description: The member to remove
  margin:
    type: integer
    default: 1
    min: 0
    description: How many of the voters that are left must be able to fail, when the removed one is healthy
  acknowledgeUnreachable:
    type: string
    default: ''
    description: Name of the member's host, when that does not answer SSH and you have made sure that etcd there is dead and stays so
  backup:
    type: boolean
    default: true
    description: Take a verified backup first
  stable:
    type: duration
    default: 5s
    description: How long the others must stay healthy afterwards

cluster: ${{ inputs.cluster }}

steps:
  # Look first. What is wrong here ends the run at once: nothing was changed, so there is nothing to wait for.
  - id: before
    name: look at every member
    uses: etcd.inspect
    with: { cluster: '${{ inputs.cluster }}', hash: false }
    onFailure: fail

  - name: '${{ inputs.member }} is a member'
    onFailure: fail
    assert:
      - that: inputs.member in steps.before.byName && steps.before.byName[inputs.member].id != ""
        else: 'the membership of ${{ inputs.cluster }} has no ${{ inputs.member }} any more: it was removed already. Take it out of the inventory too.'

  - name: '${{ inputs.member }}: note its host, its ID and how it is'
    set:
      from: '${{ steps.before.byName[inputs.member].host }}'
      id: '${{ steps.before.byName[inputs.member].id }}'
      votes: '${{ !steps.before.byName[inputs.member].isLearner }}'
      failed: '${{ !steps.before.byName[inputs.member].healthy && !steps.before.byName[inputs.member].isLearner }}'
      others: '${{ steps.before.members.filter(m, m.name != inputs.member) }}'
      aside: ''

  - name: count who would be left
    set:
      alive: '${{ vars.others.filter(m, m.healthy).size() }}'
      left: '${{ vars.others.filter(m, m.id != "" && !m.isLearner).size() }}'

  - name: the others can do without it
    onFailure: fail
    assert:
      - that: steps.before.clusterId != "" && steps.before.leader != ""
        else: "the members of ${{ inputs.cluster }} agree on no leader: ${{ steps.before.problems.join(' ') }} If the quorum is lost, this is disaster recovery (etcd-recover)."
      - that: vars.left > 0
        else: '${{ inputs.member }} is the only voter of ${{ inputs.cluster }}: nothing would be left.'
      - that: '!vars.votes || vars.alive >= vars.left / 2 + 1'
        else: "${{ vars.alive }} of ${{ vars.left }} voters would be left alive, which is no quorum: ${{ vars.others.filter(m, !m.healthy).map(m, m.why).join('; ') }}."
      - that: '!vars.votes || vars.failed || vars.others.all(m, m.healthy && m.host == m.peerHost)'
        else: "other members are not well, mend or remove those first: ${{ vars.others.filter(m, !m.healthy || m.host != m.peerHost).map(m, m.why != '' ? m.why : m.name + ' is not where the inventory says').join('; ')}}."
      - that: '!vars.votes || vars.failed || vars.alive - (vars.left / 2 + 1) >= inputs.margin'
        else: '${{ vars.left }} voters would be left, and ${{ vars.alive - (vars.left / 2 + 1) }} of them could fail: less than ${{ inputs.margin }}. Add a member first, or start again with a smaller margin.'

  - id: old
    uses: etcd.member.down
    with: { cluster: '${{ inputs.cluster }}', member: '${{ inputs.member }}' }
    onFailure: fail

  - name: '${{ inputs.member }} can be fenced'
    onFailure: fail
    assert:
      - that: inputs.acknowledgeUnreachable == "" || inputs.acknowledgeUnreachable == vars.from
        else: 'acknowledgeUnreachable names ${{ inputs.acknowledgeUnreachable }}, and ${{ inputs.member }} is on ${{ vars.from }}.'
      - that: steps.old.sshReachable || steps.old.reachedFrom.size() == 0 && !steps.old.answers
        else: '${{ inputs.member }} is not down, only out of reach: ${{ steps.old.why }} Bring ${{ vars.from }} back within reach, so that etcd there can be fenced.'
      - that: steps.old.sshReachable || inputs.acknowledgeUnreachable == vars.from
        else: 'etcd on ${{ vars.from }} cannot be fenced: ${{ steps.old.why }} Make sure that the host is off and stays so, then start again with acknowledgeUnreachable: ${{ vars.from }}.'

  - name: take a verified snapshot
    if: inputs.backup
    uses: etcd.backup
    with: { cluster: '${{ inputs.cluster }}', avoid: '${{ vars.from }}' }

  # What does not serve any more must not come back either, and cannot be asked to leave.
  - id: failedOne
    name: '${{ inputs.member }}: fence it on ${{ vars.from }}'
    if: vars.failed && steps.old.sshReachable
    steps:
      - name: '${{ inputs.member }}: stop etcd on ${{ vars.from }}'
        uses: service.stop
        with: { cluster: '${{ inputs.cluster }}', host: '${{ vars.from }}' }
      - name: '${{ inputs.member }}: keep it from being started on ${{ vars.from }}'
        uses: service.disable
        with: { cluster: '${{ inputs.cluster }}', host: '${{ vars.from }}' }
        undo:
          - uses: service.enable
            with: { cluster: '${{ inputs.cluster }}', host: '${{ vars.from }}' }

  - id: leadership
    if: '!vars.failed && vars.votes && steps.before.leader == inputs.member'
    steps:
      - uses: etcd.leader.move
        with: { cluster: '${{ inputs.cluster }}', from: '${{ inputs.member }}' }
      - name: another member leads
        gate: etcd.inspect
        with: { cluster: '${{ inputs.cluster }}', hash: false }
        until: gate.healthy && gate.leader != "" && gate.leader != inputs.member
        every: 200ms
        timeout: 1m

  - id: remove
    uses: etcd.member.remove
    with:
      cluster: '${{ inputs.cluster }}'
      member: '${{ inputs.member }}'
      id: '${{ vars.id }}'
      margin: '${{ inputs.margin }}'
    noReturn: '${{ inputs.member }} was removed: its data is dead and must never be started. The way back is a new member (etcd-add-member).'

  # A member that learns of its removal ends by itself, mostly with exit code 0; that is no fence.
  - id: healthyOne
    name: '${{ inputs.member }}: fence it on ${{ vars.from }}'
    if: '!vars.failed && steps.old.sshReachable'
    steps:
      - name: '${{ inputs.member }}: stop etcd on ${{ vars.from }}'
        uses: service.stop
        with: { cluster: '${{ inputs.cluster }}', host: '${{ vars.from }}' }
      - name: '${{ inputs.member }}: keep it from being started on ${{ vars.from }}'
        uses: service.disable
        with: { cluster: '${{ inputs.cluster }}', host: '${{ vars.from }}' }

  - id: data
    if: steps.old.sshReachable
    steps:
      - id: left
        name: '${{ vars.from }}: see what is left of ${{ inputs.member }}'
        uses: service.status
        with: { cluster: '${{ inputs.cluster }}', host: '${{ vars.from }}' }
      - if: steps.left.dataDir != "absent"
        steps:
          - id: aside
            name: '${{ vars.from }}: set the dead data aside'
            uses: dir.setAside
            with: { cluster: '${{ inputs.cluster }}', host: '${{ vars.from }}' }
          - set: { aside: '${{ steps.aside.path }}' }

  # A host that is dead for good is no spare: it would be asked in vain at every start.
  - name: 'inventory: ${{ inputs.member }} is gone'
    uses: inventory.remove
    with:
      cluster: '${{ inputs.cluster }}'
      member: '${{ inputs.member }}'
      keepHost: '${{ steps.old.sshReachable }}'

  # etcd keeps the alarm of a member that is gone, and a CORRUPT one goes on refusing writes.
  - name: lower the alarm that ${{ inputs.member }} leaves behind
    if: steps.before.alarms.exists(a, a.endsWith(' on ' + inputs.member))
    uses: etcd.alarm.disarm
    with: { cluster: '${{ inputs.cluster }}' }

  - id: after
    name: those that were healthy still are, and stay so
    gate: etcd.inspect
    with: { cluster: '${{ inputs.cluster }}', hash: false }
    until: >-
      gate.leader != "" && gate.margin >= 0 && gate.clusterId == steps.before.clusterId &&
      !(inputs.member in gate.byName) && vars.others.filter(m, m.healthy).all(m, gate.byName[m.name].healthy)
    stable: ${{ inputs.stable }}
    every: 200ms
    timeout: 5m

  - name: tell all that depends on the membership
    call: etcd-after-change
    with: { cluster: '${{ inputs.cluster }}' }

outputs:
  member: '${{ inputs.member }}'
  id: '${{ vars.id }}'
  host: '${{ vars.from }}'
  setAside: '${{ vars.aside }}'
  fenced: '${{ steps.old.sshReachable }}'
  voters: '${{ steps.after.voters }}'
  margin: '${{ steps.after.margin }}'
