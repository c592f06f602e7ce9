# yaml-language-server: $schema=../docs/runbook.schema.json
runbook: 1
name: etcd-replace-member
title: Replace a member by a new one
description: |
  For a member that has failed, or whose host has to go. The new one starts without data, as a learner that does
  not vote, and is promoted once it is in sync. A failed member is fenced and removed first, because etcd adds
  nobody beside a dead voter. A healthy one stays until the new one votes, so that the cluster is never smaller
  than before; only where the new one takes its host's place does it have to go first. Its old data is dead from
  the removal on: it is set aside, never deleted, and must never be started.

inputs:
  cluster:
    type: cluster
    description: The cluster the member belongs to
  member:
    type: member
    description: The member to replace
  to:
    type: host
    description: The host the new one runs on, a spare of the cluster; or the member's own host, whose data is set aside then
  name:
    type: string
    default: ''
    pattern: '([A-Za-z0-9]([A-Za-z0-9._-]*[A-Za-z0-9])?)?'
    description: Name of the new member. That of the old one, when that is gone first; else that of its host
  acknowledgeUnreachable:
    type: string
    default: ''
    description: Name of the old member's host, when that does not answer SSH and you have made sure that etcd there is dead and stays so
  stable:
    type: duration
    default: 10s
    description: How long the cluster must stay healthy with the new member
  maxLag:
    type: integer
    default: 100
    min: 1
    description: How many entries the new member may be behind when it is promoted
  patience:
    type: duration
    default: 2m
    min: 1s
    description: How long the new member may take to start, and how long it may make no headway while it catches up
  inPlace:
    type: boolean
    default: false
    description: Replace a member that is well on its own host, by one without its data

cluster: ${{ inputs.cluster }}

steps:
  # Look first, at all that either half will ask for: nothing may turn out impossible between the two.
  - id: before
    name: look at every member
    uses: etcd.inspect
    with: { cluster: '${{ inputs.cluster }}', hash: false }
    onFailure: fail

  - id: plan
    name: '${{ inputs.member }}: work out what goes first'
    uses: etcd.member.plan
    with:
      cluster: '${{ inputs.cluster }}'
      change: replace
      members: '${{ [inputs.member] }}'
      hosts: '${{ [inputs.to] }}'
      names: '${{ [inputs.name] }}'
    onFailure: fail

  - name: '${{ inputs.member }} can be replaced'
    onFailure: fail
    assert:
      - that: steps.before.byName[inputs.member].id != ""
        else: 'the membership of ${{ inputs.cluster }} has no ${{ inputs.member }} any more: it was removed already. Take it out of the inventory too, and add another (etcd-add-member).'
      - that: steps.before.byName[inputs.member].host != inputs.to || !steps.before.byName[inputs.member].healthy || inputs.inPlace
        else: '${{ inputs.member }} is well on ${{ inputs.to }}: there is nothing to replace. To have it begin anew there all the same, start again with inPlace: true.'
      - that: steps.plan.problems.size() == 0
        else: "${{ inputs.member }} cannot be replaced: ${{ steps.plan.problems.join(' ') }}"
      - that: steps.plan.lowest >= 0
        else: '${{ inputs.member }} has to go before the new one comes, and ${{ inputs.cluster }} cannot do without it (margin ${{ steps.before.margin }}). Choose another host.'

  - name: '${{ inputs.member }}: note where it is and how'
    set:
      from: '${{ steps.before.byName[inputs.member].host }}'
      id: '${{ steps.before.byName[inputs.member].id }}'
      name: '${{ steps.plan.steps[0].name }}'
      failed: '${{ steps.plan.steps[0].failed }}'
      addFirst: '${{ !steps.plan.steps[0].failed && steps.before.byName[inputs.member].host != inputs.to }}'
      healthy: '${{ steps.before.members.filter(m, m.healthy && m.name != inputs.member) }}'
      aside: ''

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
      - that: steps.old.sshReachable || vars.from != inputs.to
        else: 'the new member cannot be put on ${{ vars.from }}, which does not answer SSH. Choose another host.'

  - id: destination
    if: vars.from != inputs.to
    steps:
      - id: check
        name: '${{ inputs.to }}: check that a member can run there'
        uses: etcd.destination.check
        with:
          cluster: '${{ inputs.cluster }}'
          member: '${{ vars.healthy.size() > 0 ? vars.healthy[0].name : inputs.member }}'
          host: '${{ inputs.to }}'
          joining: true
          without: '${{ steps.before.members.filter(m, !m.healthy).map(m, m.host) }}'
        onFailure: fail
      - name: '${{ inputs.to }} can take a member'
        onFailure: fail
        assert:
          - that: steps.check.problems.size() == 0
            else: "no member can join on ${{ inputs.to }}: ${{ steps.check.problems.join(' ') }}"

  - id: backup
    uses: etcd.backup
    with: { cluster: '${{ inputs.cluster }}', avoid: '${{ vars.from }}' }

  - id: oldOneFirst
    if: '!vars.addFirst'
    steps:
      - id: removed
        name: '${{ inputs.member }} goes'
        call: etcd-remove-member
        with:
          cluster: '${{ inputs.cluster }}'
          member: '${{ inputs.member }}'
          margin: 0
          acknowledgeUnreachable: '${{ inputs.acknowledgeUnreachable }}'
          backup: false
          stable: 1s
      - set: { aside: '${{ steps.removed.setAside }}' }

  - id: added
    name: '${{ vars.name }} comes'
    call: etcd-add-member
    with:
      cluster: '${{ inputs.cluster }}'
      name: '${{ vars.name }}'
      to: '${{ inputs.to }}'
      backup: false
      stable: '${{ inputs.stable }}'
      maxLag: '${{ inputs.maxLag }}'
      patience: '${{ inputs.patience }}'

  # The new one votes and is well, so the old one can go without a moment of less.
  - id: oldOneLast
    if: vars.addFirst
    steps:
      - id: gone
        name: '${{ inputs.member }} goes'
        call: etcd-remove-member
        with:
          cluster: '${{ inputs.cluster }}'
          member: '${{ inputs.member }}'
          margin: '${{ steps.before.margin }}'
          backup: false
          stable: '${{ inputs.stable }}'
      - set: { aside: '${{ steps.gone.setAside }}' }

  - id: after
    name: all members are healthy and hold the same data
    gate: etcd.inspect
    with: { cluster: '${{ inputs.cluster }}' }
    until: >-
      gate.healthy && gate.agree && gate.comparable && gate.learners == 0 && gate.alarms.size() == 0 &&
      gate.voters == steps.before.voters && gate.problems.size() == 0
    every: 500ms
    timeout: 2m

outputs:
  member: '${{ vars.name }}'
  id: '${{ steps.added.id }}'
  replaced: '${{ inputs.member }}'
  replacedId: '${{ vars.id }}'
  from: '${{ vars.from }}'
  to: '${{ inputs.to }}'
  setAside: '${{ vars.aside }}'
  margin: '${{ steps.after.margin }}'
  revision: '${{ steps.after.revision }}'
  backup: '${{ steps.backup.path }}'
  backupHost: '${{ steps.backup.host }}'
