# yaml-language-server: $schema=../docs/runbook.schema.json
runbook: 1
name: etcd-shrink
title: Make a cluster smaller, one member at a time
description: |
  To a size, or by the names of those that go. Dead members and learners go first, the leader last. Each hands
  over its leadership, is removed, stopped and fenced, and its data is set aside; the next one's turn comes when
  the others are healthy. It never leaves less than a quorum. Two members tolerate no failure, just as one: that
  is passed on the way from three to one, and stayed at only when the members are named.

inputs:
  cluster:
    type: cluster
    description: The cluster to make smaller
  members:
    type: list
    default: []
    description: The members that go; or none, and a size
  size:
    type: integer
    default: 0
    min: 0
    description: How many voters are left in the end; 0 when the members are named
  even:
    type: boolean
    default: false
    description: Let the cluster end with an even number of voters
  acknowledgeUnreachable:
    type: list
    default: []
    description: Hosts that do not answer SSH, and on which you have made sure that etcd is dead and stays so
  ask:
    type: boolean
    default: true
    description: Show the plan and wait for a person to approve it
  stable:
    type: duration
    default: 5s
    description: How long the others must stay healthy after each of them

cluster: ${{ inputs.cluster }}

steps:
  - name: either members or a size is given
    onFailure: fail
    assert:
      - that: (inputs.members.size() > 0) != (inputs.size > 0)
        else: 'give the members that go, or the size to shrink to, and not both.'

  - id: before
    name: look at every member
    uses: etcd.inspect
    with: { cluster: '${{ inputs.cluster }}', hash: false }
    onFailure: fail

  - id: plan
    name: work out the order and the margins
    uses: etcd.member.plan
    with:
      cluster: '${{ inputs.cluster }}'
      change: shrink
      members: '${{ inputs.members }}'
      size: '${{ inputs.size }}'
      even: '${{ inputs.even }}'
    onFailure: fail

  - name: the cluster can do without them
    onFailure: fail
    assert:
      - that: steps.plan.problems.size() == 0
        else: "${{ inputs.cluster }} cannot shrink like this: ${{ steps.plan.problems.join(' ') }}"
      - that: steps.plan.lowest >= 0
        else: 'the quorum would be lost on the way: ${{ steps.plan.text }}'

  - forEach: steps.plan.steps
    as: turn
    steps:
      - id: old
        uses: etcd.member.down
        with: { cluster: '${{ inputs.cluster }}', member: '${{ turn.member }}' }
        onFailure: fail
      - name: '${{ turn.member }} can be fenced'
        onFailure: fail
        assert:
          - that: steps.old.sshReachable || steps.old.reachedFrom.size() == 0 && !steps.old.answers
            else: '${{ turn.member }} is not down, only out of reach: ${{ steps.old.why }} Bring ${{ turn.from }} back within reach, so that etcd there can be fenced.'
          - that: steps.old.sshReachable || turn.from in inputs.acknowledgeUnreachable
            else: 'etcd on ${{ turn.from }} cannot be fenced: ${{ steps.old.why }} Make sure that the host is off and stays so, then start again with it in acknowledgeUnreachable.'

  - id: consent
    if: inputs.ask
    approve:
      message: |
        Shrink ${{ inputs.cluster }} from ${{ steps.before.voters }} to ${{ steps.plan.voters }} voters?

        ${{ steps.plan.text }}

  - id: shrink
    forEach: steps.plan.steps
    as: turn
    steps:
      - name: '${{ turn.text }}'
        call: etcd-remove-member
        with:
          cluster: '${{ inputs.cluster }}'
          member: '${{ turn.member }}'
          margin: 0
          acknowledgeUnreachable: '${{ turn.from in inputs.acknowledgeUnreachable ? turn.from : "" }}'
          stable: '${{ inputs.stable }}'

  - id: after
    name: those that are left are healthy and hold the same data
    gate: etcd.inspect
    with: { cluster: '${{ inputs.cluster }}' }
    until: >-
      gate.healthy && gate.agree && gate.comparable && gate.learners == 0 && gate.alarms.size() == 0 &&
      gate.voters == steps.plan.voters && gate.problems.size() == 0
    every: 500ms
    timeout: 2m

outputs:
  plan: '${{ steps.plan.text }}'
  removed: '${{ steps.plan.steps.map(s, s.member) }}'
  members: '${{ steps.after.members.map(m, m.name) }}'
  voters: '${{ steps.after.voters }}'
  margin: '${{ steps.after.margin }}'
  revision: '${{ steps.after.revision }}'
