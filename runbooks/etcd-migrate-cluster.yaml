# yaml-language-server: $schema=../docs/runbook.schema.json
runbook: 1
name: etcd-migrate-cluster
title: Move all members to new hosts, one at a time
situation: A host must be retired
description: |
  The run uses etcd-migrate-node to move all members, or only those you specify. Each member keeps its data and
  identity. The followers move first and the leader last. All new hosts are checked before the first member is moved. If
  the run stops partway, the cluster remains healthy on a mix of old and new hosts, and a new run can move the remaining
  members.
inputs:
  cluster: { type: cluster, description: The cluster to move }
  members: { type: list, pick: member, default: [], description: 'The members to move. Default: all, sorted by name' }
  hosts:
    {
      type: list,
      pick: host,
      min: 1,
      description: 'The new host for each member, in the same order: a spare, or a host that another member vacates',
    }
  ask: { type: boolean, default: true, description: Show the plan and wait for approval }
  stable: { type: duration, default: 10s, description: How long each moved member must stay healthy before moving on }
  maxLag: { type: integer, default: 100, min: 1, description: 'Maximum lag of a healthy member, in log entries' }
with:
  member: ${{ turn.member }}
  host: ${{ turn.host }}
  to: ${{ turn.host }}
  maxLag: ${{ inputs.maxLag }}

checks:
  - id: before
    call: etcd.can-spare
    with: { single: false, oneVersion: true }
  - id: plan
    uses: etcd.member.plan
    with:
      change: move
      members: '${{ inputs.members.size() > 0 ? inputs.members : steps.before.members.map(m, m.name) }}'
      hosts: ${{ inputs.hosts }}
    else: ${{ inputs.cluster }} cannot be moved
  - name: for each change
    forEach: steps.plan.steps
    as: turn
    steps:
      - id: check
        uses: etcd.destination.check
        with:
          matching: true
          replacing: ${{ steps.plan.steps.exists(s, s.from == turn.host) }}
        else: ${{ turn.member }} cannot be moved to ${{ turn.host }}
  - id: clients
    uses: etcd.clients
    with:
      leaving: ${{ steps.plan.steps.map(s, s.from) }}
      joining: ${{ steps.plan.steps.map(s, s.host) }}

steps:
  - id: consent
    name: move the members
    approve:
      inAdvance: '!inputs.ask'
      covers: { harm: disruption }
      consequences:
        - ${{ steps.clients.consequences }}
        - kind: change
          brief: move ${{ steps.plan.steps.map(s, s.member + ' from ' + s.from + ' to ' + s.host).join(', ') }}.
          text: |
            move ${{ steps.plan.steps.size() }} member(s) of ${{ inputs.cluster }}, one at a time.
            ${{ steps.plan.text }}
        - { kind: effect, text: 'Failure tolerance while a member is down: ${{ steps.plan.lowest }}.' }
        - { kind: undo, text: 'To undo a finished move, move the member back.' }
  - name: announce the new client endpoints
    if: steps.clients.consequences.exists(c, c.code == "no-endpoint-remains")
    notify: { message: '${{ inputs.cluster }}: ${{ steps.clients.notice }}' }
  - id: move
    name: for each change
    forEach: steps.plan.steps
    as: turn
    steps:
      - name: ${{ turn.text }}
        call: etcd-migrate-node
        with:
          stable: ${{ inputs.stable }}
          maxLag: ${{ inputs.maxLag }}
  - id: after
    uses: etcd.inspect
  - id: database
    call: etcd.patroni-outcome
    with: { before: '${{ steps.clients.patroni }}' }

outputs:
  summary: >-
    Moved ${{ steps.plan.steps.map(s, s.member + " to " + s.host).join(", ") }}. The cluster has ${{
    countOf(steps.after.voters, "voting member") }} and tolerates ${{ countOf(steps.after.margin, "failure") }}.
  highlights: [patroni]
  plan: ${{ steps.plan.text }}
  moved: ${{ steps.plan.steps.map(s, s.member + " from " + s.from + " to " + s.host) }}
  clusterId: ${{ steps.after.clusterId }}
  healthy: ${{ steps.after.healthy }}
  agree: ${{ steps.after.agree }}
  revision: ${{ steps.after.revision }}
  endpointsBefore: ${{ steps.clients.before }}
  endpoints: ${{ steps.clients.after }}
  connected: ${{ steps.clients.connected }}
  patroni: ${{ steps.database.lines }}
  todo: ${{ steps.clients.todo }}
