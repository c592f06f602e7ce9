# yaml-language-server: $schema=../docs/runbook.schema.json
runbook: 1
name: etcd-rolling-restart
title: Restart every member, one at a time, leader last
situation: You need to reconfigure or restart etcd
description: |
  Use this after a manual configuration change, after a kernel or library update, or to work around a memory leak. A
  throwaway etcd first tests the current configuration on each host, to catch mistakes before any member is stopped. The
  run then restarts each member in place with its existing data. It continues with the next member once the previous one
  has caught up and stayed healthy. The leader transfers leadership before it is stopped. A single-member cluster is
  unavailable during the restart, so the run asks for approval first.
inputs:
  cluster: { type: cluster, description: The cluster to restart }
  soak: { type: duration, default: 5s, description: How long each member must stay healthy before moving on }
  maxLag: { type: integer, default: 100, min: 1, description: 'Maximum lag of a healthy member, in log entries' }
  tryFirst:
    type: boolean
    default: true
    description: First test each host's configuration with a throwaway etcd. Requires etcd in binDir on the host
with:
  member: ${{ member.name }}
  host: ${{ member.host }}
  maxLag: ${{ inputs.maxLag }}

checks:
  - id: before
    call: etcd.can-stop

steps:
  - phase: Prepare
  # Test the current configuration on every host first to catch problems before any member is stopped.
  - id: trials
    if: inputs.tryFirst
    forEach: steps.before.members.sortedBy(m, m.name)
    as: member
    maxParallel: 10
    steps:
      - name: '${{ member.name }}: test the etcd configuration on ${{ member.host }}'
        uses: etcd.settings.try
        onFailure: fail
  - if: steps.before.voters == 1
    call: etcd.ask-outage
    with: { question: 'Restart it now?' }

  - phase: Restart one member at a time
  - id: members
    forEach: steps.before.members.sortedBy(m, m.name).sortedBy(m, m.isLeader)
    as: member
    steps:
      - call: etcd.hand-over
      - id: restart
        name: '${{ member.name }}: restart etcd on ${{ member.host }}'
        uses: service.restart
        with:
          alone: ${{ steps.before.voters == 1 }}
        undo: service.start
      # This checks only the restarted member. If another member has failed, the check before the next stop pauses the
      # run for a decision.
      - id: back
        name: ${{ member.name }} is healthy and stable again
        gate: etcd.inspect
        with:
          maxLag: ${{ inputs.maxLag }}
          hash: false
        until: >-
          gate.byName[member.name].healthy && gate.byName[member.name].id == member.id && gate.leader != "" &&
          gate.clusterId == steps.before.clusterId
        stable: ${{ inputs.soak }}
        every: 200ms
        timeout: 10m
        else: ${{ member.name }} did not become healthy after its restart
  - id: after
    call: etcd.same-data

outputs:
  summary: >-
    Restarted ${{ steps.before.members.map(m, m.name).join(", ") }}. All members are healthy.
  members: ${{ steps.before.members.map(m, m.name) }}
  leader: ${{ steps.after.leader }}
  version: ${{ steps.after.version }}
  agree: ${{ steps.after.agree }}
