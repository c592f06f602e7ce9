# yaml-language-server: $schema=../docs/runbook.schema.json
runbook: 1
name: etcd-shrink
title: Make a cluster smaller, one member at a time
situation: More members, or fewer
description: |
  Give either the new size or the names of the members to remove. Failed members and learners go first, and the leader
  last. Each member hands over its leadership, is removed, stopped and fenced, and its data is set aside. The run goes
  on to the next member once the others are healthy. It never gives up the quorum. A cluster of two members tolerates no
  failure, just like one member. The run therefore ends with two only if you name the members or set `even`.
inputs:
  cluster: { type: cluster, description: The cluster to make smaller }
  members:
    { type: list, pick: member, default: [], description: The members to remove. Leave it out if you give a size }
  size: { type: integer, default: 0, min: 0, description: How many voters remain at the end. 0 if you name the members }
  even: { type: boolean, default: false, description: Let the cluster end with an even number of voters }
  acknowledgeUnreachable:
    type: list
    pick: host
    default: []
    description: Hosts that SSH cannot reach. By naming them, you confirm that etcd is stopped there and stays stopped
  ask: { type: boolean, default: true, description: Show the plan and wait for a person to approve it }
  stable: { type: duration, default: 5s, description: How long the other members must stay healthy after each removal }
with:
  member: ${{ turn.member }}
  host: ${{ turn.from }}

checks:
  - assert:
      - that: (inputs.members.size() > 0) != (inputs.size > 0)
        else: Set either members or size, not both.
  - id: before
    uses: etcd.inspect
    with: { hash: false }
    allowProblems: true
  - id: plan
    uses: etcd.member.plan
    with:
      change: shrink
      members: ${{ inputs.members }}
      size: ${{ inputs.size }}
      even: ${{ inputs.even }}
    else: ${{ inputs.cluster }} cannot shrink
  - name: the cluster keeps its quorum without them
    assert:
      - that: steps.plan.lowest >= 0
        else: 'The cluster would lose its quorum on the way: ${{ steps.plan.text }}'
  - forEach: steps.plan.steps
    as: turn
    steps:
      - call: etcd.can-fence
        with:
          acknowledged: '${{ turn.from in inputs.acknowledgeUnreachable ? turn.from : "" }}'

steps:
  - id: consent
    approve:
      inAdvance: '!inputs.ask'
      covers: { harm: disruption }
      brief: |
        Proposed: shrink ${{ inputs.cluster }} from ${{ steps.before.voters }} to ${{ steps.plan.voters }} voters.
        No data is lost. A removal cannot be undone, but a member can be added again.
      message: |
        Shrink ${{ inputs.cluster }} from ${{ steps.before.voters }} to ${{ steps.plan.voters }} voters?

        ${{ steps.plan.text }}
  - id: shrink
    forEach: steps.plan.steps
    as: turn
    steps:
      - name: ${{ turn.text }}
        call: etcd-remove-member
        with:
          margin: 0
          acknowledgeUnreachable: '${{ turn.from in inputs.acknowledgeUnreachable ? turn.from : "" }}'
          stable: ${{ inputs.stable }}
  - id: after
    name: the remaining members are healthy and hold the same data
    gate: etcd.inspect
    until: >-
      gate.healthy && gate.agree && gate.comparable && gate.learners == 0 && gate.alarms.size() == 0 &&
      gate.voters == steps.plan.voters && gate.problems.size() == 0
    every: 500ms
    timeout: 2m

outputs:
  plan: ${{ steps.plan.text }}
  removed: ${{ steps.plan.steps.map(s, s.member) }}
  members: ${{ steps.after.members.map(m, m.name) }}
  voters: ${{ steps.after.voters }}
  margin: ${{ steps.after.margin }}
  revision: ${{ steps.after.revision }}
