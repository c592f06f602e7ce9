# yaml-language-server: $schema=../docs/runbook.schema.json
runbook: 1
name: etcd-replace-members
title: Replace several members, strictly one after another
description: |
  Works out the order first and says what margin each step leaves: dead members before living ones, the leader
  last. All dead ones are fenced and removed before the first new one comes, because etcd adds nobody beside a
  dead voter; each removal makes the quorum smaller, not weaker. Then one member after the other, each to its end
  with all its gates. When as many are dead as make a quorum, this is disaster recovery, and it stops.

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
    description: Where each of them is replaced, in the same order
  names:
    type: list
    default: []
    description: Names of the new members, in the same order; chosen when left out
  acknowledgeUnreachable:
    type: list
    default: []
    description: Hosts that do not answer SSH, and on which you have made sure that etcd is dead and stays so
  inPlace:
    type: boolean
    default: false
    description: Replace members that are well on their own hosts too, where a member's own host is given
  ask:
    type: boolean
    default: true
    description: Show the plan and wait for a person to approve it
  stable:
    type: duration
    default: 10s
    description: How long the cluster must stay healthy after each of them
  maxLag:
    type: integer
    default: 100
    min: 1
    description: How many entries a new member may be behind when it is promoted
  patience:
    type: duration
    default: 2m
    min: 1s
    description: How long a new member may take to start, and how long it may make no headway while it catches up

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
        else: "they cannot be replaced like this: ${{ steps.plan.problems.join(' ') }}"
      - that: steps.plan.lowest >= 0
        else: 'the quorum would be lost on the way: ${{ steps.plan.text }}'
      - that: steps.plan.steps.all(s, s.from != s.host || s.failed || inputs.inPlace)
        else: "${{ steps.plan.steps.filter(s, s.from == s.host && !s.failed).map(s, s.member).join(', ')}}: well where it is, so there is nothing to replace. To have it begin anew there all the same, start again with inPlace: true."

  # Whatever could stop the plan half-way is looked at before the first step of it.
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
                else: "no member can join on ${{ turn.host }}: ${{ steps.check.problems.join(' ') }}"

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
      - name: '${{ turn.member }} goes'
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
      - name: '${{ turn.name }} comes'
        call: etcd-add-member
        with:
          cluster: '${{ inputs.cluster }}'
          name: '${{ turn.name }}'
          to: '${{ turn.host }}'
          stable: '${{ inputs.stable }}'
          maxLag: '${{ inputs.maxLag }}'
          patience: '${{ inputs.patience }}'

  # Each looks at the cluster anew: one that dies meanwhile stops it there, and the plan of before is not gone on with.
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
