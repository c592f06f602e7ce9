# yaml-language-server: $schema=../docs/runbook.schema.json
runbook: 1
name: etcd-migrate-cluster
title: Move all members to new hosts, one after another
situation: A host has to go
description: |
  The run moves all members, or only those you name, with etcd-migrate-node. Each member keeps its data and
  its identity. The followers move first and the leader last. The run checks all new hosts before it moves the
  first member. If it stops halfway, the cluster is healthy on old and new hosts, and a new run can move the
  rest.

inputs:
  cluster:
    type: cluster
    description: The cluster to move
  members:
    type: list
    default: []
    description: 'The members to move. Default: all, in the order of their names'
  hosts:
    type: list
    min: 1
    description: The new host of each member, in the same order, from the cluster's spares
  ask:
    type: boolean
    default: true
    description: Show the plan and wait for a person to approve it
  stable:
    type: duration
    default: 10s
    description: How long each moved member must stay healthy before the run goes on to the next one
  maxLag:
    type: integer
    default: 100
    min: 1
    description: How many log entries a healthy moved member may be behind the others

cluster: ${{ inputs.cluster }}

steps:
  - id: before
    name: look at every member
    uses: etcd.inspect
    with: { cluster: '${{ inputs.cluster }}', maxLag: '${{ inputs.maxLag }}' }
    onFailure: fail

  - id: plan
    name: work out the order and the margins
    uses: etcd.member.plan
    with:
      cluster: '${{ inputs.cluster }}'
      change: move
      members: '${{ inputs.members.size() > 0 ? inputs.members : steps.before.members.map(m, m.name) }}'
      hosts: '${{ inputs.hosts }}'
    onFailure: fail

  - name: the cluster can be moved
    onFailure: fail
    assert:
      - that: steps.before.problems.size() == 0
        else: "Fix the problems of ${{ inputs.cluster }} first: ${{ steps.before.problems.join(' ') }}"
      - that: steps.before.healthy && steps.before.agree
        else: 'Members of ${{ inputs.cluster }} are unhealthy or hold different data.'
      - that: steps.plan.problems.size() == 0
        else: "${{ inputs.cluster }} cannot move: ${{ steps.plan.problems.join(' ') }}"
      - that: steps.before.margin >= 1
        else: '${{ inputs.cluster }} would lose its quorum while a member is down (${{ steps.before.voters }} voters, margin ${{ steps.before.margin }}). Add members first (etcd-expand).'

  - forEach: steps.plan.steps
    as: turn
    steps:
      - id: check
        name: '${{ turn.host }}: check that ${{ turn.member }} can run there'
        uses: etcd.destination.check
        with:
          { cluster: '${{ inputs.cluster }}', member: '${{ turn.member }}', host: '${{ turn.host }}', matching: true }
        onFailure: fail
      - name: '${{ turn.host }} can take ${{ turn.member }}'
        onFailure: fail
        assert:
          - that: steps.check.problems.size() == 0
            else: "${{ turn.member }} cannot move to ${{ turn.host }}: ${{ steps.check.problems.join(' ') }}"

  - id: consent
    if: inputs.ask
    approve:
      message: |
        Move ${{ steps.plan.steps.size() }} members of ${{ inputs.cluster }}? While each member is down, the margin is ${{ steps.plan.lowest }}.

        ${{ steps.plan.text }}

  - id: move
    forEach: steps.plan.steps
    as: turn
    steps:
      - name: '${{ turn.text }}'
        call: etcd-migrate-node
        with:
          cluster: '${{ inputs.cluster }}'
          member: '${{ turn.member }}'
          to: '${{ turn.host }}'
          stable: '${{ inputs.stable }}'
          maxLag: '${{ inputs.maxLag }}'

  - id: after
    name: look at every member once more
    uses: etcd.inspect
    with: { cluster: '${{ inputs.cluster }}' }

outputs:
  plan: '${{ steps.plan.text }}'
  moved: '${{ steps.plan.steps.map(s, s.member + " from " + s.from + " to " + s.host) }}'
  clusterId: '${{ steps.after.clusterId }}'
  healthy: '${{ steps.after.healthy }}'
  agree: '${{ steps.after.agree }}'
  revision: '${{ steps.after.revision }}'
