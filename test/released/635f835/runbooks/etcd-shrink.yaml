# yaml-language-server: $schema=../docs/runbook.schema.json
runbook: 1
name: etcd-shrink
title: Make a cluster smaller, one member at a time
description: |
  Give either the new size or the names of the members to remove. Failed members and learners go first, and
  the leader last. Each member hands over its leadership, is removed, stopped and fenced, and its data is set
  aside. The run goes on to the next member once the others are healthy. It never gives up the quorum. A
  cluster of two members tolerates no failure, just like one member. The run therefore ends with two only if
  you name the members or set `even`.

inputs:
  cluster:
    type: cluster
    description: The cluster to make smaller
  members:
    type: list
    default: []
    description: The members to remove. Leave it out if you give a size
  size:
    type: integer
    default: 0
    min: 0
    description: How many voters remain at the end. 0 if you name the members
  even:
    type: boolean
    default: false
    description: Let the cluster end with an even number of voters
  acknowledgeUnreachable:
    type: list
    default: []
    description: Hosts that SSH cannot reach. By naming them, you confirm that etcd is stopped there and stays stopped
  ask:
    type: boolean
    default: true
    description: Show the plan and wait for a person to approve it
  stable:
    type: duration
    default: 5s
    description: How long the other members must stay healthy after each removal

cluster: ${{ inputs.cluster }}

steps:
  - name: either members or a size is given
    onFailure: fail
    assert:
      - that: (inputs.members.size() > 0) != (inputs.size > 0)
        else: 'Set either members or size, not both.'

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

  - name: the cluster keeps its quorum without them
    onFailure: fail
    assert:
      - that: steps.plan.problems.size() == 0
        else: "${{ inputs.cluster }} cannot shrink: ${{ steps.plan.problems.join(' ') }}"
      - that: steps.plan.lowest >= 0
        else: 'The cluster would lose its quorum on the way: ${{ steps.plan.text }}'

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
            else: '${{ turn.member }} may still run, but SSH cannot reach its host: ${{ steps.old.why }} Make ${{ turn.from }} reachable, so that its etcd can be fenced.'
          - that: steps.old.sshReachable || turn.from in inputs.acknowledgeUnreachable
            else: 'The etcd on ${{ turn.from }} cannot be fenced: ${{ steps.old.why }} Make sure that the host is off and stays off, then start again with it in acknowledgeUnreachable.'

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
    name: the remaining members are healthy and hold the same data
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
