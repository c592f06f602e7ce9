# yaml-language-server: $schema=../docs/runbook.schema.json
runbook: 1
name: etcd-maintenance
title: Free unused space in the databases, one member at a time, the leader last
situation: The database is full or fragmented
description: |
  The run takes a backup, compacts old revisions, and defragments each database where the gain is worth the pause. It
  defragments one member at a time, while all others are healthy. The leader comes last and first hands over its
  leadership. This also repairs a full database, which has the alarm NOSPACE and refuses writes. The run clears that
  alarm once every database is well below its quota, and then tests a write through every member. The alarm CORRUPT ends
  the run, unless it names a removed member and all others hold the same data. In that case, the run clears it.
  Compacted revisions exist only in the backup.
inputs:
  cluster: { type: cluster, description: The cluster to maintain }
  compact: { type: boolean, default: true, description: Compact first. Not needed if etcd or Kubernetes does so itself }
  keep: { type: integer, default: 10000, min: 0, description: Older revisions to keep for watchers. 0 frees most }
  members: { type: enum, values: [worthwhile, all], default: worthwhile, description: Which members to defragment }
  atLeast:
    type: bytes
    default: 100MiB
    description: >-
      The space that a defragmentation must free if that is 45 % of the file; otherwise twice as much. A third is enough
      above 80 % of the quota
  backup: { type: boolean, default: true, description: Take a verified backup first }
  soak: { type: duration, default: 5s, description: How long all members must stay healthy before the next one }
  maxLag: { type: integer, default: 100, min: 1, description: How many log entries a healthy member may be behind }

steps:
  - phase: Check that maintenance is safe
    onFailure: fail
  - id: first # A member that was removed by hand leaves its alarm behind, although its data has left the cluster.
    uses: etcd.inspect
    with:
      maxLag: ${{ inputs.maxLag }}
      tolerate: [NOSPACE]
  - id: orphans
    name: lower the alarm of a member that is gone, if all others hold the same data
    if: steps.first.raised.exists(alarm, alarm.kind == "CORRUPT" && alarm.member == "")
    uses: etcd.alarm.disarm
    with: { gone: true }
  - id: before # This runbook repairs NOSPACE, so a member with that alarm counts as healthy.
    uses: etcd.inspect
    with:
      maxLag: ${{ inputs.maxLag }}
      tolerate: [NOSPACE]
  - name: maintenance is safe
    assert:
      - that: steps.before.raised.all(alarm, alarm.kind == "NOSPACE")
        else: >-
          An alarm reports corrupt data: ${{ steps.before.alarms.join(', ') }}. Replace that member first
          (etcd-replace-member). Nothing was changed.
      - that: steps.before.agree || !steps.before.comparable
        else: >-
          The members of ${{ inputs.cluster }} hold different data: ${{ steps.before.problems.join(' ') }} Replace the
          one that differs from the others first (etcd-replace-member). Nothing was changed.
      - that: steps.before.healthy && steps.before.problems.size() == 0 && steps.before.learners == 0
        else: >-
          Fix the problems of ${{ inputs.cluster }} first (etcd-inspect shows how):
          ${{ steps.before.problems.join(' ') }}
  - set:
      backup: ''
      backupHost: ''
      revision: 0
      freed: ${{ [""].take(0) }}
      freedBytes: 0

  - phase: Take a backup, and compact
  - id: consent
    name: ${{ inputs.cluster }} does not answer while a member is defragmented
    if: steps.before.margin < 1
    approve:
      covers: { harm: outage }
      message: |
        ${{ inputs.cluster }} has ${{ steps.before.voters }} voting member(s) and needs all of them. It may not answer
        while a member rewrites its database of up to ${{ asBytes(steps.before.dbSizeBytes) }}. Each gigabyte takes
        seconds, or a minute on a slow disk. Defragment now?
  - id: safety
    if: inputs.backup
    steps:
      - id: taken
        uses: etcd.backup
        with: { onSpare: true, beforeDefragment: true }
      - set:
          backup: ${{ steps.taken.path }}
          backupHost: ${{ steps.taken.host }}
  - id: history
    if: inputs.compact
    steps:
      - id: compacted
        uses: etcd.compact
        with:
          keep: ${{ inputs.keep }}
        noReturn: A compaction cannot be undone. The revisions that it deletes are only in backups.
      - set:
          revision: ${{ steps.compacted.revision }}

  - phase: Defragment
  - id: plan # The plan comes after the compaction, because that frees space inside the databases.
    uses: etcd.maintenance.plan
    with:
      atLeastBytes: ${{ inputs.atLeast }}
  - id: members
    forEach: steps.plan.members.filter(m, m.worth || inputs.members == "all")
    as: member
    steps:
      - name: all members are healthy before ${{ member.name }} is defragmented
        gate: etcd.inspect
        with:
          maxLag: ${{ inputs.maxLag }}
          hash: false
          tolerate: [NOSPACE]
        until: gate.healthy && gate.learners == 0
        every: 200ms
        timeout: 1m
        else: >-
          A member is unhealthy, so ${{ member.name }} was not defragmented. Bring that member back, then retry. If it
          cannot come back, abort, replace it (etcd-replace-member) and start again
      - id: now # The leadership can move by itself, so the run looks for the leader again before each member.
        uses: etcd.inspect
        with: { hash: false, tolerate: [NOSPACE] }
      - id: leadership
        if: steps.now.leader == member.name && steps.now.voters > 1
        uses: etcd.leader.move
        with:
          from: ${{ member.name }}
      - id: rewritten
        uses: etcd.defragment
        with:
          member: ${{ member.name }}
          outage: ${{ steps.before.margin < 1 }}
      - name: ${{ member.name }} has caught up, and all stay healthy
        gate: etcd.inspect
        with:
          maxLag: ${{ inputs.maxLag }}
          hash: false
          tolerate: [NOSPACE]
        until: gate.healthy && gate.clusterId == steps.before.clusterId
        stable: ${{ inputs.soak }}
        every: 200ms
        timeout: 2m
        else: >-
          A member is unhealthy after ${{ member.name }} was defragmented. Bring that member back, then retry. If it
          cannot come back, abort, replace it (etcd-replace-member) and start again
      - set:
          freed: "${{ vars.freed + [member.name + ': ' + steps.rewritten.text] }}"
          freedBytes: ${{ vars.freedBytes + steps.rewritten.freedBytes }}

  - phase: Lower the alarms, and compare the data
  - id: alarms # An alarm may have been raised since the start of the run.
    uses: etcd.inspect
    with: { hash: false, tolerate: [NOSPACE] }
  - id: space
    if: steps.alarms.alarms.size() > 0
    steps:
      - id: lowered
        uses: etcd.alarm.disarm
      - uses: etcd.probe.write
        retry: { attempts: 3, interval: 1s }
  - id: after
    name: all members are healthy and hold the same data
    gate: etcd.inspect
    with:
      maxLag: ${{ inputs.maxLag }}
    until: >-
      gate.healthy && (gate.agree && gate.comparable || gate.skew > 0 && !gate.comparable) &&
      gate.learners == 0 && gate.alarms.size() == 0 && gate.problems.size() == 0
    every: 500ms
    timeout: 2m
  - id: room
    uses: etcd.maintenance.plan
    with:
      atLeastBytes: ${{ inputs.atLeast }}

outputs:
  freedBytes: ${{ vars.freedBytes }}
  freed: ${{ vars.freed }}
  left: "${{ steps.plan.members.map(m, !m.worth && inputs.members != 'all', m.name + ': ' + m.why) }}"
  compactedTo: ${{ vars.revision }}
  wasFull: ${{ steps.before.alarms.size() > 0 }}
  databases: ${{ steps.room.databases }}
  advice: ${{ steps.room.advice }}
  backup: ${{ vars.backup }}
  backupHost: ${{ vars.backupHost }}
