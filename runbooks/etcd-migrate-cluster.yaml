# yaml-language-server: $schema=../docs/runbook.schema.json
runbook: 1
name: etcd-migrate-cluster
title: Move all members to new hosts, one after another
situation: A host has to go
description: |
  The run moves all members, or only those you name, with etcd-migrate-node. Each member keeps its data and its
  identity. The followers move first and the leader last. The run checks all new hosts before it moves the first member.
  If it stops halfway, the cluster is healthy on old and new hosts, and a new run can move the rest.
inputs:
  cluster: { type: cluster, description: The cluster to move }
  members:
    {
      type: list,
      pick: member,
      default: [],
      description: 'The members to move. Default: all, in the order of their names',
    }
  hosts:
    {
      type: list,
      pick: host,
      min: 1,
      description: 'The new host of each member, in that order: a spare, or a host that another member leaves',
    }
  ask: { type: boolean, default: true, description: Show the plan and wait for a person to approve it }
  stable: { type: duration, default: 10s, description: How long each moved member must stay healthy before the next }
  maxLag: { type: integer, default: 100, min: 1, description: How many log entries a healthy member may be behind }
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
    else: ${{ inputs.cluster }} cannot move
  - forEach: steps.plan.steps
    as: turn
    steps:
      - id: check
        uses: etcd.destination.check
        with:
          matching: true
          replacing: ${{ steps.plan.steps.exists(s, s.from == turn.host) }}
        else: ${{ turn.member }} cannot move to ${{ turn.host }}

steps:
  - id: consent
    approve:
      inAdvance: '!inputs.ask'
      covers: { harm: disruption }
      brief: |
        Proposed: move ${{ steps.plan.steps.size() }} of the members of ${{ inputs.cluster }}, one at a time. While one is down, ${{ steps.plan.lowest }} more may fail.
        No data is lost. A finished move is undone by another move.
      message: >
        Move ${{ steps.plan.steps.size() }} members of ${{ inputs.cluster }}? While each member is down, the margin is
        ${{ steps.plan.lowest }}.


        ${{ steps.plan.text }}
  - id: move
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

outputs:
  plan: ${{ steps.plan.text }}
  moved: ${{ steps.plan.steps.map(s, s.member + " from " + s.from + " to " + s.host) }}
  clusterId: ${{ steps.after.clusterId }}
  healthy: ${{ steps.after.healthy }}
  agree: ${{ steps.after.agree }}
  revision: ${{ steps.after.revision }}
