# yaml-language-server: $schema=../docs/runbook.schema.json
runbook: 1
name: etcd-replace-members
title: Replace several members, one at a time
situation: A member has failed or must be replaced
description: |
  The run first plans the order and shows the cluster's failure tolerance after each step. Failed members are replaced
  first and the leader last. All failed members are fenced and removed before the first new one is added, because etcd
  may refuse to add a member while a voting member is down. The healthy members are then replaced one at a time. If
  quorum is already lost, the run stops without making changes. In that case, use etcd-recover.
inputs:
  cluster: { type: cluster, description: The cluster the members belong to }
  members: { type: list, pick: member, min: 1, description: The members to replace }
  hosts:
    {
      type: list,
      pick: host,
      min: 1,
      description: 'The host for each new member, in the same order. This can be a host that another member vacates',
    }
  names: { type: list, default: [], description: 'The new names, in the same order. Default: chosen automatically' }
  acknowledgeUnreachable:
    type: list
    repeatable: false
    pick: host
    default: []
    description: Hosts that SSH cannot reach. By listing them, you confirm that etcd is stopped and will stay stopped
  inPlace: { type: boolean, default: false, description: Allow replacing healthy members on their current hosts }
  ask: { type: boolean, default: true, description: Show the plan and wait for approval }
  stable: { type: duration, default: 10s, description: How long the cluster must stay healthy after each new member }
  maxLag: { type: integer, default: 100, min: 1, description: 'Maximum learner lag at promotion, in log entries' }
  patience: { type: duration, default: 2m, min: 1s, description: Timeout for a learner to start or make progress }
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
  - name: the plan is feasible
    assert:
      - that: steps.plan.lowest >= 0
        else: 'The cluster would lose quorum during the change: ${{ steps.plan.text }}'
      - that: steps.plan.steps.all(s, s.from != s.host || s.failed || inputs.inPlace)
        else: >-
          Nothing to replace, because these members are healthy:
          ${{ steps.plan.steps.map(s, s.from == s.host && !s.failed, s.member).join(', ') }}. To recreate them on the
          same hosts with empty data anyway, run again with inPlace: true.
  - name: for each change
    forEach: steps.plan.steps # Check every member and every host before changing anything.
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
  - id: clients
    uses: etcd.clients
    with:
      leaving: ${{ steps.plan.steps.map(s, s.from) }}
      joining: ${{ steps.plan.steps.map(s, s.host) }}
      down: ${{ steps.before.members.map(m, !m.healthy, m.host) }}

steps:
  - id: consent
    name: replace the members
    approve:
      inAdvance: '!inputs.ask'
      covers: { harm: disruption }
      consequences:
        - ${{ steps.clients.consequences }}
        - kind: change
          brief: replace ${{ steps.plan.steps.map(s, s.member + ' on ' + s.from + ' -> ' + s.host).join(', ') }}.
          text: |
            replace ${{ steps.plan.steps.size() }} member(s) of ${{ inputs.cluster }}, one at a time.
            ${{ steps.plan.text }}
        - kind: effect
          text: 'Failure tolerance: ${{ steps.before.margin }} now, ${{ steps.plan.lowest }} at its lowest.'
        - { kind: undo, text: Removing a member cannot be undone. }
  - name: announce the new client endpoints
    if: steps.clients.consequences.exists(c, c.code == "no-endpoint-remains")
    notify: { message: '${{ inputs.cluster }}: ${{ steps.clients.notice }}' }

  - phase: Remove the failed members and add their replacements
  - id: dead
    name: for each change
    forEach: steps.plan.steps.filter(s, s.failed)
    as: turn
    steps:
      - name: remove ${{ turn.member }}
        call: etcd-remove-member
        with:
          margin: 0
          acknowledgeUnreachable: '${{ turn.from in inputs.acknowledgeUnreachable ? turn.from : "" }}'
          stable: 1s
          successor: ${{ turn.host }}
  - id: successors
    name: for each change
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

  - phase: Replace the healthy members
  - id: living # Each replacement checks the cluster again and stops if another member has failed since planning.
    name: for each change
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
    name: all members are healthy and have the same data
    gate: etcd.inspect
    until: >-
      gate.healthy && gate.agree && gate.comparable && gate.learners == 0 && gate.alarms.size() == 0 &&
      gate.voters == steps.before.voters && gate.problems.size() == 0
    every: 500ms
    timeout: 2m
  - id: database
    call: etcd.patroni-outcome
    with: { before: '${{ steps.clients.patroni }}' }

outputs:
  summary: >-
    ${{ inputs.cluster }} has the members ${{ steps.after.members.map(m, m.name + " on " + m.host).join(", ") }}. It
    has ${{ countOf(steps.after.voters, "voting member") }} and tolerates ${{ countOf(steps.after.margin, "failure")
    }}.
  highlights: [patroni]
  plan: ${{ steps.plan.text }}
  lowestMargin: ${{ steps.plan.lowest }}
  members: ${{ steps.after.members.map(m, m.name) }}
  margin: ${{ steps.after.margin }}
  revision: ${{ steps.after.revision }}
  endpointsBefore: ${{ steps.clients.before }}
  endpoints: ${{ steps.clients.after }}
  connected: ${{ steps.clients.connected }}
  patroni: ${{ steps.database.lines }}
  todo: >-
    ${{ steps.clients.todo + inputs.acknowledgeUnreachable.map(host, "When " + host +
    " can be reached again: `quorate run etcd-fence-returned -c " + inputs.cluster + "`") }}
