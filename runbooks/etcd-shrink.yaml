# yaml-language-server: $schema=../docs/runbook.schema.json
runbook: 1
name: etcd-shrink
title: Shrink a cluster, one member at a time
situation: You need more or fewer members
description: |
  Specify either the new size or the members to remove. Failed members and learners are removed first, and the leader
  last. Each member transfers leadership if necessary and is then removed, stopped and fenced, and its data is moved
  aside. The run continues with the next member once the others are healthy, and maintains quorum throughout. Like a
  single member, a two-member cluster cannot tolerate any failure, so the run shrinks to two members only if you list
  the members or set `even`.
inputs:
  cluster: { type: cluster, description: The cluster to shrink }
  members:
    {
      type: list,
      choice: Members to remove,
      pick: member,
      default: [],
      description: The members to remove. Omit this if you set size,
    }
  size:
    {
      type: integer,
      choice: Members to remove,
      default: 0,
      min: 0,
      description: The final number of voting members. 0 if you list the members,
    }
  even: { type: boolean, default: false, description: Allow an even final number of voting members }
  acknowledgeUnreachable:
    type: list
    repeatable: false
    pick: host
    default: []
    description: Hosts that SSH cannot reach. By listing them, you confirm that etcd is stopped and will stay stopped
  ask: { type: boolean, default: true, description: Show the plan and wait for approval }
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
  - name: the remaining members maintain quorum
    assert:
      - that: steps.plan.lowest >= 0
        else: 'The cluster would lose quorum during the change: ${{ steps.plan.text }}'
  - name: for each change
    forEach: steps.plan.steps
    as: turn
    steps:
      - call: etcd.can-fence
        with:
          acknowledged: '${{ turn.from in inputs.acknowledgeUnreachable ? turn.from : "" }}'
  - id: clients
    uses: etcd.clients
    with:
      leaving: ${{ steps.plan.steps.map(s, s.from) }}
      down: ${{ steps.before.members.map(m, !m.healthy, m.host) }}

steps:
  - id: consent
    name: remove the members
    approve:
      inAdvance: '!inputs.ask'
      covers: { harm: disruption }
      consequences:
        - { if: steps.plan.margin < 1, kind: warning, text: no failure will be tolerated afterwards. }
        - ${{ steps.clients.consequences }}
        - kind: change
          text: >-
            shrink ${{ inputs.cluster }} from ${{ steps.before.voters }} to ${{ steps.plan.voters }} voting members,
            removing ${{ steps.plan.steps.map(s, s.member).join(', ') }}.
        - if: steps.plan.margin >= 1
          kind: effect
          text: 'Failure tolerance: ${{ steps.before.margin }} now, ${{ steps.plan.margin }} afterwards.'
        - { kind: undo, text: 'A removal cannot be undone, but members can be added again.' }
      message: ${{ steps.plan.text }}
  - id: shrink
    name: for each change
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
    name: the remaining members are healthy and have the same data
    gate: etcd.inspect
    until: >-
      gate.healthy && gate.agree && gate.comparable && gate.learners == 0 && gate.alarms.size() == 0 &&
      gate.voters == steps.plan.voters && gate.problems.size() == 0
    every: 500ms
    timeout: 2m
  - id: database
    call: etcd.patroni-outcome
    with: { before: '${{ steps.clients.patroni }}' }

outputs:
  summary: >-
    Removed ${{ steps.plan.steps.map(s, s.member).join(", ") }} from ${{ inputs.cluster }}, which has ${{
    countOf(steps.after.voters, "voting member") }} and tolerates ${{ countOf(steps.after.margin, "failure") }}.
  highlights: [patroni]
  plan: ${{ steps.plan.text }}
  removed: ${{ steps.plan.steps.map(s, s.member) }}
  members: ${{ steps.after.members.map(m, m.name) }}
  voters: ${{ steps.after.voters }}
  margin: ${{ steps.after.margin }}
  revision: ${{ steps.after.revision }}
  endpointsBefore: ${{ steps.clients.before }}
  endpoints: ${{ steps.clients.after }}
  connected: ${{ steps.clients.connected }}
  patroni: ${{ steps.database.lines }}
  todo: ${{ steps.clients.todo }}
