# yaml-language-server: $schema=../docs/runbook.schema.json
runbook: 1
name: etcd-replace-members
title: Replace several members, one after another
description: |
  The run first plans the order and shows how many failures the cluster tolerates after each step. Failed
  members come first and the leader last. The run fences and removes all failed members before it adds the
  first new one, because etcd may refuse to add a member while a voter is down. Then it replaces the healthy
  members one by one. If the quorum is already lost, the run ends without changes. In that case, use
  etcd-recover.

inputs:
  cluster:
    type: cluster
    description: The cluster the members belong to
  members:
    type: list
    min: 1
    description: The members to replace
  hosts:
    type: list
    min: 1
    description: The host for each new member, in the same order
  names:
    type: list
    default: []
    description: 'Names of the new members, in the same order. Default: chosen by the run'
  acknowledgeUnreachable:
    type: list
    default: []
    description: Hosts that SSH cannot reach. By naming them, you confirm that etcd is stopped there and stays stopped
  inPlace:
    type: boolean
    default: false
    description: Also replace healthy members whose own host is given under `hosts`
  ask:
    type: boolean
    default: true
    description: Show the plan and wait for a person to approve it
  stable:
    type: duration
    default: 10s
    description: How long the cluster must stay healthy after each new member
  maxLag:
    type: integer
    default: 100
    min: 1
    description: How many log entries a new member may be behind when it is promoted
  patience:
    type: duration
    default: 2m
    min: 1s
    description: How long a new member may take to start, and how long it may make no progress while it catches up

cluster: ${{ inputs.cluster }}

steps:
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
      change: replace
      members: '${{ inputs.members }}'
      hosts: '${{ inputs.hosts }}'
      names: '${{ inputs.names }}'
    onFailure: fail

  - name: the plan can be followed
    onFailure: fail
    assert:
      - that: steps.plan.problems.size() == 0
        else: "These members cannot be replaced: ${{ steps.plan.problems.join(' ') }}"
      - that: steps.plan.lowest >= 0
        else: 'The cluster would lose its quorum on the way: ${{ steps.plan.text }}'
      - that: steps.plan.steps.all(s, s.from != s.host || s.failed || inputs.inPlace)
        else: "${{ steps.plan.steps.filter(s, s.from == s.host && !s.failed).map(s, s.member).join(', ')}}: healthy, so there is nothing to replace. To start it there with empty data anyway, start again with inPlace: true."

  # The run checks every member and every host before it changes anything.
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
      - if: turn.from != turn.host
        steps:
          - id: check
            name: '${{ turn.host }}: check that a member can run there'
            uses: etcd.destination.check
            with:
              cluster: '${{ inputs.cluster }}'
              member: '${{ steps.before.members.filter(m, m.healthy)[0].name }}'
              host: '${{ turn.host }}'
              joining: true
              without: '${{ steps.before.members.filter(m, !m.healthy).map(m, m.host) }}'
            onFailure: fail
          - name: '${{ turn.host }} can take a member'
            onFailure: fail
            assert:
              - that: steps.check.problems.size() == 0
                else: "No member can run on ${{ turn.host }}: ${{ steps.check.problems.join(' ') }}"

  - id: consent
    if: inputs.ask
    approve:
      message: |
        Replace ${{ steps.plan.steps.size() }} members of ${{ inputs.cluster }} (margin now: ${{ steps.before.margin }}, lowest on the way: ${{ steps.plan.lowest }})?

        ${{ steps.plan.text }}

  - id: dead
    name: remove the dead ones
    forEach: steps.plan.steps.filter(s, s.failed)
    as: turn
    steps:
      - name: 'remove ${{ turn.member }}'
        call: etcd-remove-member
        with:
          cluster: '${{ inputs.cluster }}'
          member: '${{ turn.member }}'
          margin: 0
          acknowledgeUnreachable: '${{ turn.from in inputs.acknowledgeUnreachable ? turn.from : "" }}'
          stable: 1s

  - id: successors
    name: add their successors
    forEach: steps.plan.steps.filter(s, s.failed)
    as: turn
    steps:
      - name: 'add ${{ turn.name }}'
        call: etcd-add-member
        with:
          cluster: '${{ inputs.cluster }}'
          name: '${{ turn.name }}'
          to: '${{ turn.host }}'
          stable: '${{ inputs.stable }}'
          maxLag: '${{ inputs.maxLag }}'
          patience: '${{ inputs.patience }}'

  # Each replacement checks the cluster again. If another member has failed since the plan was made, the run
  # stops there.
  - id: living
    name: replace the living ones
    forEach: steps.plan.steps.filter(s, !s.failed)
    as: turn
    steps:
      - name: '${{ turn.text }}'
        call: etcd-replace-member
        with:
          cluster: '${{ inputs.cluster }}'
          member: '${{ turn.member }}'
          to: '${{ turn.host }}'
          name: '${{ turn.name }}'
          inPlace: '${{ inputs.inPlace }}'
          stable: '${{ inputs.stable }}'
          maxLag: '${{ inputs.maxLag }}'
          patience: '${{ inputs.patience }}'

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
  plan: '${{ steps.plan.text }}'
  lowestMargin: '${{ steps.plan.lowest }}'
  members: '${{ steps.after.members.map(m, m.name) }}'
  margin: '${{ steps.after.margin }}'
  revision: '${{ steps.after.revision }}'
