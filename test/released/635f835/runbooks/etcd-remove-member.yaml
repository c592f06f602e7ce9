# yaml-language-server: $schema=../docs/runbook.schema.json
runbook: 1
name: etcd-remove-member
title: Remove one member for good
description: |
  Use this for a member that has failed or is no longer needed. A healthy member hands over its leadership, is
  removed, and then stopped. A failed member is fenced first. The run sets the data aside and never deletes
  it, and the host becomes a spare. After the removal of a healthy member, the cluster must still tolerate one
  failure, unless you set a lower `margin`. etcd itself has no such check. To remove several members, use
  etcd-shrink. To replace a member, use etcd-replace-member.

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
    description: How many of the remaining voters may fail without loss of the quorum. This applies only to the removal of a healthy member
  acknowledgeUnreachable:
    type: string
    default: ''
    description: Name of the member's host if SSH cannot reach it. By naming it, you confirm that etcd is stopped there and stays stopped
  backup:
    type: boolean
    default: true
    description: Take a verified backup first
  stable:
    type: duration
    default: 5s
    description: How long the other members must stay healthy after the removal

cluster: ${{ inputs.cluster }}

steps:
  # A problem found here ends the run, because nothing was changed yet.
  - id: before
    name: look at every member
    uses: etcd.inspect
    with: { cluster: '${{ inputs.cluster }}' }
    onFailure: fail

  - name: '${{ inputs.member }}: note its host, its ID and how it is'
    set:
      from: '${{ steps.before.byName[inputs.member].host }}'
      id: '${{ steps.before.byName[inputs.member].id }}'
      # A member without an ID was already removed, by hand or by an interrupted run. This run does the
      # remaining steps.
      votes: '${{ steps.before.byName[inputs.member].id != "" && !steps.before.byName[inputs.member].isLearner }}'
      failed: '${{ !steps.before.byName[inputs.member].healthy && !steps.before.byName[inputs.member].isLearner }}'
      others: '${{ steps.before.members.filter(m, m.name != inputs.member) }}'
      aside: ''

  - name: count the remaining members
    set:
      alive: '${{ vars.others.filter(m, m.healthy).size() }}'
      left: '${{ vars.others.filter(m, m.id != "" && !m.isLearner).size() }}'

  - name: the others keep a quorum without it
    onFailure: fail
    assert:
      - that: steps.before.clusterId != "" && steps.before.leader != ""
        else: "The members of ${{ inputs.cluster }} do not agree on a leader: ${{ steps.before.problems.join(' ') }} If the quorum is lost, use etcd-recover."
      - that: vars.left > 0
        else: '${{ inputs.member }} is the only voter of ${{ inputs.cluster }} and cannot be removed.'
      - that: '!vars.votes || vars.alive >= vars.left / 2 + 1'
        else: "Only ${{ vars.alive }} of the ${{ vars.left }} remaining voters are healthy, which is no quorum: ${{ vars.others.filter(m, !m.healthy).map(m, m.why).join('; ') }}."
      - that: '!vars.votes || vars.failed || vars.others.all(m, m.healthy && m.host == m.peerHost)'
        else: "Fix or remove the other unhealthy members first: ${{ vars.others.filter(m, !m.healthy || m.host != m.peerHost).map(m, m.why != '' ? m.why : m.name + ' is not on the host that the inventory names').join('; ')}}."
      - that: '!vars.votes || vars.failed || vars.alive - (vars.left / 2 + 1) >= inputs.margin'
        else: 'The remaining ${{ vars.left }} voters would tolerate ${{ vars.alive - (vars.left / 2 + 1) }} failures, and margin asks for ${{ inputs.margin }}. Add a member first, or start again with a smaller margin.'

  - id: old
    uses: etcd.member.down
    with: { cluster: '${{ inputs.cluster }}', member: '${{ inputs.member }}' }
    onFailure: fail

  - name: '${{ inputs.member }} can be fenced'
    onFailure: fail
    assert:
      - that: inputs.acknowledgeUnreachable == "" || inputs.acknowledgeUnreachable == vars.from
        else: 'acknowledgeUnreachable names ${{ inputs.acknowledgeUnreachable }}, but ${{ inputs.member }} is on ${{ vars.from }}.'
      - that: steps.old.sshReachable || steps.old.reachedFrom.size() == 0 && !steps.old.answers
        else: '${{ inputs.member }} may still run, but SSH cannot reach its host: ${{ steps.old.why }} Make ${{ vars.from }} reachable, so that its etcd can be fenced.'
      - that: steps.old.sshReachable || inputs.acknowledgeUnreachable == vars.from
        else: 'The etcd on ${{ vars.from }} cannot be fenced: ${{ steps.old.why }} Make sure that the host is off and stays off, then start again with acknowledgeUnreachable: ${{ vars.from }}.'

  - name: take a verified snapshot
    if: inputs.backup
    uses: etcd.backup
    with: { cluster: '${{ inputs.cluster }}', avoid: '${{ vars.from }}' }

  # A failed member is fenced before its removal, so that it cannot come back.
  - id: failedOne
    name: '${{ inputs.member }}: fence it on ${{ vars.from }}'
    if: vars.failed && steps.old.sshReachable
    steps:
      # A member with wrong data can still be the leader.
      - name: '${{ inputs.member }}: let another lead'
        if: steps.before.leader == inputs.member
        uses: etcd.leader.move
        with: { cluster: '${{ inputs.cluster }}', from: '${{ inputs.member }}' }
        onFailure: continue
      - name: '${{ inputs.member }}: stop etcd on ${{ vars.from }}'
        uses: service.stop
        with: { cluster: '${{ inputs.cluster }}', host: '${{ vars.from }}' }
      - name: '${{ inputs.member }}: prevent it from starting on ${{ vars.from }}'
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
    if: vars.id != ""
    uses: etcd.member.remove
    with:
      cluster: '${{ inputs.cluster }}'
      member: '${{ inputs.member }}'
      id: '${{ vars.id }}'
      margin: '${{ inputs.margin }}'
    noReturn: '${{ inputs.member }} was removed. Its old data must never be started. To have a member there again, use etcd-add-member.'

  # A removed member usually stops by itself, but it could be started again. The run therefore fences it.
  - id: healthyOne
    name: '${{ inputs.member }}: fence it on ${{ vars.from }}'
    if: '!vars.failed && steps.old.sshReachable'
    steps:
      - name: '${{ inputs.member }}: stop etcd on ${{ vars.from }}'
        uses: service.stop
        with: { cluster: '${{ inputs.cluster }}', host: '${{ vars.from }}' }
      - name: '${{ inputs.member }}: prevent it from starting on ${{ vars.from }}'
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

  # A host that does not answer does not become a spare, because every run would try to reach it.
  - name: 'inventory: ${{ inputs.member }} is gone'
    uses: inventory.remove
    with:
      cluster: '${{ inputs.cluster }}'
      member: '${{ inputs.member }}'
      keepHost: '${{ steps.old.sshReachable }}'

  # etcd keeps the alarm of a removed member, and a CORRUPT alarm still blocks writes.
  - name: lower the alarm that ${{ inputs.member }} leaves behind
    if: steps.before.alarms.exists(a, a.endsWith(' on ' + inputs.member))
    uses: etcd.alarm.disarm
    with: { cluster: '${{ inputs.cluster }}' }

  - id: after
    name: the healthy members stay healthy
    gate: etcd.inspect
    with: { cluster: '${{ inputs.cluster }}', hash: false }
    until: >-
      gate.leader != "" && gate.margin >= 0 && gate.clusterId == steps.before.clusterId &&
      !(inputs.member in gate.byName) && vars.others.filter(m, m.healthy).all(m, gate.byName[m.name].healthy)
    stable: ${{ inputs.stable }}
    every: 200ms
    timeout: 5m

  - name: update everything that depends on the membership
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
