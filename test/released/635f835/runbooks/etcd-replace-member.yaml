# yaml-language-server: $schema=../docs/runbook.schema.json
runbook: 1
name: etcd-replace-member
title: Replace a member with a new one
description: |
  Use this for a member that has failed, that holds different data, or whose host must go. The new member
  starts without data, as a learner without a vote, and is promoted once it is in sync. A failed member is
  fenced and removed first, because etcd may refuse to add a member while a voter is down. A healthy member
  stays until the new one votes, so that the cluster never has fewer voters than before. It goes first only if
  the new member uses the same host. The run sets the old data aside and never deletes it. After the removal,
  that data must never be started again.

inputs:
  cluster:
    type: cluster
    description: The cluster the member belongs to
  member:
    type: member
    description: The member to replace
  to:
    type: host
    description: "The host for the new member: a spare of the cluster, or the old member's own host, where the old data is set aside first"
  name:
    type: string
    default: ''
    pattern: '([A-Za-z0-9]([A-Za-z0-9._-]*[A-Za-z0-9])?)?'
    description: 'Name of the new member. Default: the old name if the old member is removed first, or else the name of the new host, which it always is for static pods'
  acknowledgeUnreachable:
    type: string
    default: ''
    description: Name of the old member's host if SSH cannot reach it. By naming it, you confirm that etcd is stopped there and stays stopped
  stable:
    type: duration
    default: 10s
    description: How long the cluster must stay healthy with the new member
  maxLag:
    type: integer
    default: 100
    min: 1
    description: How many log entries the new member may be behind when it is promoted
  patience:
    type: duration
    default: 2m
    min: 1s
    description: How long the new member may take to start, and how long it may make no progress while it catches up
  inPlace:
    type: boolean
    default: false
    description: Replace a healthy member on its own host with a new one that starts without data

cluster: ${{ inputs.cluster }}

steps:
  # The run checks the conditions for both the removal and the addition before it starts either.
  - id: before
    name: look at every member
    uses: etcd.inspect
    with: { cluster: '${{ inputs.cluster }}' }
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
        else: '${{ inputs.member }} is no longer a member of ${{ inputs.cluster }}. Remove it from the inventory, then add another member (etcd-add-member).'
      - that: steps.before.byName[inputs.member].host != inputs.to || !steps.before.byName[inputs.member].healthy || inputs.inPlace
        else: '${{ inputs.member }} is healthy on ${{ inputs.to }}, so there is nothing to replace. To start it there with empty data anyway, start again with inPlace: true.'
      - that: steps.plan.problems.size() == 0
        else: "${{ inputs.member }} cannot be replaced: ${{ steps.plan.problems.join(' ') }}"
      - that: steps.plan.lowest >= 0
        else: 'The old member must go first, but ${{ inputs.cluster }} would lose its quorum without it (margin ${{ steps.before.margin }}). Choose another host.'

  - name: '${{ inputs.member }}: note where it is and how'
    set:
      from: '${{ steps.before.byName[inputs.member].host }}'
      id: '${{ steps.before.byName[inputs.member].id }}'
      name: '${{ steps.plan.steps[0].name }}'
      failed: '${{ steps.plan.steps[0].failed }}'
      addFirst: '${{ !steps.plan.steps[0].failed && steps.before.byName[inputs.member].host != inputs.to }}'
      healthy: '${{ steps.before.members.filter(m, m.healthy && m.name != inputs.member) }}'
      disputed: '${{ steps.before.comparable && !steps.before.agree && steps.before.differing.size() == 0 }}'
      aside: ''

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
      - that: steps.old.sshReachable || vars.from != inputs.to
        else: 'SSH cannot reach ${{ vars.from }}, so the new member cannot run there. Choose another host.'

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
            else: "No member can run on ${{ inputs.to }}: ${{ steps.check.problems.join(' ') }}"

  - id: backup
    uses: etcd.backup
    with: { cluster: '${{ inputs.cluster }}', avoid: '${{ vars.from }}' }

  - id: oldOneFirst
    if: '!vars.addFirst'
    steps:
      - id: removed
        name: 'remove ${{ inputs.member }}'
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
    name: 'add ${{ vars.name }}'
    call: etcd-add-member
    with:
      cluster: '${{ inputs.cluster }}'
      name: '${{ vars.name }}'
      to: '${{ inputs.to }}'
      backup: false
      stable: '${{ inputs.stable }}'
      maxLag: '${{ inputs.maxLag }}'
      patience: '${{ inputs.patience }}'

  # The old member goes last, so that the cluster never has fewer voters than before.
  - id: oldOneLast
    if: vars.addFirst
    steps:
      - id: gone
        name: 'remove ${{ inputs.member }}'
        call: etcd-remove-member
        with:
          cluster: '${{ inputs.cluster }}'
          member: '${{ inputs.member }}'
          margin: '${{ steps.before.margin }}'
          backup: false
          stable: '${{ inputs.stable }}'
      - set: { aside: '${{ steps.gone.setAside }}' }

  # The members may still hold different data if there was no majority before. A person has accepted that, and
  # the new member now shows which one is wrong.
  - id: after
    name: all members are healthy and hold the same data
    gate: etcd.inspect
    with: { cluster: '${{ inputs.cluster }}' }
    until: >-
      gate.learners == 0 && gate.alarms.size() == 0 && gate.voters == steps.before.voters &&
      (gate.healthy && gate.agree && gate.comparable && gate.problems.size() == 0 ||
      vars.disputed && gate.byName[vars.name].healthy)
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
  problems: '${{ steps.after.problems }}'
  backup: '${{ steps.backup.path }}'
  backupHost: '${{ steps.backup.host }}'
