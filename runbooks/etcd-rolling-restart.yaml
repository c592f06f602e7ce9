# yaml-language-server: $schema=../docs/runbook.schema.json
runbook: 1
name: etcd-rolling-restart
title: Restart every member, one at a time, the leader last
situation: Other settings, or a restart
description: |
  Use this after a manual change of the configuration, after an update of the kernel or a library, or against a memory
  leak. A throw-away etcd on each host first tries the present configuration, so that a mistake shows before any member
  is stopped. Then the run restarts each member on its host with its own data. It goes on to the next member once this
  one has caught up and has stayed healthy. The leader hands over its leadership before it is stopped. A cluster of one
  member is down during the restart, so the run asks first.
inputs:
  cluster: { type: cluster, description: The cluster to restart }
  soak: { type: duration, default: 5s, description: How long a member must stay healthy before the next one's turn }
  maxLag: { type: integer, default: 100, min: 1, description: How many log entries a healthy member may be behind }
  tryFirst:
    type: boolean
    default: true
    description: First try the configuration of each host with a throw-away etcd. This needs etcd in binDir there
with:
  member: ${{ member.name }}
  host: ${{ member.host }}
  maxLag: ${{ inputs.maxLag }}

checks:
  - id: before
    call: etcd.can-stop

steps:
  - phase: Prepare
  # Every host tries its present settings first, so that a problem shows before any member is stopped.
  - id: trials
    if: inputs.tryFirst
    forEach: steps.before.members.sortedBy(m, m.name)
    as: member
    maxParallel: 10
    steps:
      - name: '${{ member.name }}: see that etcd starts with what is written on ${{ member.host }}'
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
      # This checks only the restarted member. If another one has failed, the check before the next stop asks a person.
      - id: back
        name: ${{ member.name }} is healthy again, and stays so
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
  members: ${{ steps.before.members.map(m, m.name) }}
  leader: ${{ steps.after.leader }}
  version: ${{ steps.after.version }}
  agree: ${{ steps.after.agree }}
