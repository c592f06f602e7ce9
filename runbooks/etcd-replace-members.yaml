# yaml-language-server: $schema=../docs/runbook.schema.json
runbook: 1
name: etcd-replace-members
title: Replace several members, one after another
situation: A member is dead, or should be another
description: |
  The run first plans the order and shows how many failures the cluster tolerates after each step. Failed members come
  first and the leader last. The run fences and removes all failed members before it adds the first new one, because
  etcd may refuse to add a member while a voter is down. Then it replaces the healthy members one by one. If the quorum
  is already lost, the run ends without changes. In that case, use etcd-recover.
inputs:
  cluster: { type: cluster, description: The cluster the members belong to }
  members: { type: list, pick: member, min: 1, description: The members to replace }
  hosts:
    {
      type: list,
      pick: host,
      min: 1,
      description: 'The host for each new member, in the same order. It may be one that another member leaves',
    }
  names: { type: list, default: [], description: 'The new names, in the same order. Default: chosen by the run' }
  acknowledgeUnreachable:
    type: list
    pick: host
    default: []
    description: Hosts that SSH cannot reach. By naming them, you confirm that etcd is stopped there and stays stopped
  inPlace: { type: boolean, default: false, description: Also replace healthy members whose own host is under `hosts` }
  ask: { type: boolean, default: true, description: Show the plan and wait for a person to approve it }
  stable: { type: duration, default: 10s, description: How long the cluster must stay healthy after each new member }
  maxLag: { type: integer, default: 100, min: 1, description: How many log entries a promoted learner may lag }
  patience: { type: duration, default: 2m, min: 1s, description: How long a learner may take to start or may stall }
with:
  member: ${{ turn.member }}
  host: ${{ turn.from }}
  to: ${{ turn.host }}

checks:
  - id: before
    uses: etcd.inspect
    with: { hash: false }
    allowProblems: true
  - id: plan
    uses: etcd.member.plan
    with:
      change: replace
      members: ${{ inputs.members }}
      hosts: ${{ inputs.hosts }}
      names: ${{ inputs.names }}
    else: These members cannot be replaced
  - name: the plan can be followed
    assert:
      - that: steps.plan.lowest >= 0
        else: 'The cluster would lose its quorum on the way: ${{ steps.plan.text }}'
      - that: steps.plan.steps.all(s, s.from != s.host || s.failed || inputs.inPlace)
        else: >-
          ${{ steps.plan.steps.map(s, s.from == s.host && !s.failed, s.member).join(', ') }}: healthy, so there is
          nothing to replace. To start it there with empty data anyway, start again with inPlace: true.
  - forEach: steps.plan.steps # The run checks every member and every host before it changes anything.
    as: turn
    steps:
      - call: etcd.can-fence
        with:
          acknowledged: '${{ turn.from in inputs.acknowledgeUnreachable ? turn.from : "" }}'
      - call: etcd.can-join
        with:
          host: ${{ turn.host }}
          model: ${{ steps.before.members.filter(m, m.healthy)[0].name }}
          replacing: ${{ steps.plan.steps.exists(s, s.from == turn.host) }}
          without: ${{ steps.before.members.map(m, !m.healthy, m.host) }}

steps:
  - id: consent
    approve:
      inAdvance: '!inputs.ask'
      covers: { harm: disruption }
      brief: |
        Proposed: replace ${{ steps.plan.steps.size() }} of the members of ${{ inputs.cluster }}, one at a time. At the worst moment, ${{ steps.plan.lowest }} more may fail.
        No data is lost. The removal of a member cannot be undone.
      message: >
        Replace ${{ steps.plan.steps.size() }} members of ${{ inputs.cluster }} (margin now: ${{ steps.before.margin }},
        lowest on the way: ${{ steps.plan.lowest }})?


        ${{ steps.plan.text }}

  - phase: Remove the dead members, and add their successors
  - id: dead
    forEach: steps.plan.steps.filter(s, s.failed)
    as: turn
    steps:
      - name: remove ${{ turn.member }}
        call: etcd-remove-member
        with:
          margin: 0
          acknowledgeUnreachable: '${{ turn.from in inputs.acknowledgeUnreachable ? turn.from : "" }}'
          stable: 1s
  - id: successors
    forEach: steps.plan.steps.filter(s, s.failed)
    as: turn
    steps:
      - name: add ${{ turn.name }}
        call: etcd-add-member
        with:
          name: ${{ turn.name }}
          peerUrls: ${{ steps.before.byName[turn.member].peerUrls.filter(url, turn.from == turn.host) }}
          stable: ${{ inputs.stable }}
          maxLag: ${{ inputs.maxLag }}
          patience: ${{ inputs.patience }}

  - phase: Replace the living members
  - id: living # Each replacement checks the cluster again, and stops if another member has failed since the plan.
    forEach: steps.plan.steps.filter(s, !s.failed)
    as: turn
    steps:
      - name: ${{ turn.text }}
        call: etcd-replace-member
        with:
          name: ${{ turn.name }}
          inPlace: ${{ inputs.inPlace }}
          stable: ${{ inputs.stable }}
          maxLag: ${{ inputs.maxLag }}
          patience: ${{ inputs.patience }}
  - id: after
    name: all members are healthy and hold the same data
    gate: etcd.inspect
    until: >-
      gate.healthy && gate.agree && gate.comparable && gate.learners == 0 && gate.alarms.size() == 0 &&
      gate.voters == steps.before.voters && gate.problems.size() == 0
    every: 500ms
    timeout: 2m

outputs:
  plan: ${{ steps.plan.text }}
  lowestMargin: ${{ steps.plan.lowest }}
  members: ${{ steps.after.members.map(m, m.name) }}
  margin: ${{ steps.after.margin }}
  revision: ${{ steps.after.revision }}
