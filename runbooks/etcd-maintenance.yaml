# yaml-language-server: $schema=../docs/runbook.schema.json
runbook: 1
name: etcd-maintenance
title: Reclaim unused database space, one member at a time, leader last
situation: The database is full or fragmented
listed: first
description: |
  The run takes a backup, compacts old revisions and defragments each database that has enough reclaimable space to
  justify the pause. It defragments one member at a time, and only while all others are healthy. The leader goes last
  and transfers leadership first. The run also fixes a full database, which raises the NOSPACE alarm and rejects writes.
  The run clears that alarm once every database is well below its quota, then tests a write through every member. A
  CORRUPT alarm normally stops the run. If the alarm refers to a removed member and all remaining members have the same
  data, the run clears the alarm instead. After compaction, old revisions exist only in the backup. The plan
  estimates each member's pause. If a pause may outlast a lease, the run asks before it defragments, unless the
  database is full.
inputs:
  cluster: { type: cluster, description: The cluster to maintain }
  compact: { type: boolean, default: true, description: Compact first. Not needed if compaction is automatic }
  keep: { type: integer, default: 10000, min: 0, description: Past revisions to keep for watchers. 0 frees the most }
  members: { type: enum, values: [worthwhile, all], default: worthwhile, description: Which members to defragment }
  atLeast:
    type: bytes
    default: 100MiB
    description: >-
      Minimum reclaimable space that justifies defragmentation. This threshold is doubled if less than 45% of the file
      is reclaimable. A third of the threshold is enough if the database uses over 80% of its quota
  backup: { type: boolean, default: true, description: Take a verified backup first }
  acknowledgeDiskSpace:
    type: boolean
    repeatable: false
    default: false
    description: For members without SSH, confirms in advance that each disk has space for a second copy of the database
  acknowledgeLeases:
    type: boolean
    repeatable: false
    default: false
    description: Accepts in advance that a pause may outlast a lease, so that clients can lose their locks
  soak: { type: duration, default: 5s, description: How long all members must stay healthy before moving on }
  maxLag: { type: integer, default: 100, min: 1, description: 'Maximum lag of a healthy member, in log entries' }

steps:
  - phase: Check that maintenance is safe
    onFailure: fail
  - id: first # A manually removed member leaves its alarm behind, even though its data is no longer in the cluster.
    uses: etcd.inspect
    with:
      maxLag: ${{ inputs.maxLag }}
      tolerate: [NOSPACE]
  - id: orphans
    name: clear the alarm of a removed member if all others have the same data
    if: steps.first.raised.exists(alarm, alarm.kind == "CORRUPT" && alarm.member == "")
    uses: etcd.alarm.disarm
    with: { gone: true }
  - id: before # This runbook fixes NOSPACE, so a member with that alarm counts as healthy.
    uses: etcd.inspect
    with:
      maxLag: ${{ inputs.maxLag }}
      tolerate: [NOSPACE]
  - name: maintenance is safe
    assert:
      - that: steps.before.raised.all(alarm, alarm.kind == "NOSPACE")
        else: >-
          An alarm reports corrupt data: ${{ steps.before.alarms.join(', ') }}. Replace that member first
          (etcd-replace-member). etcd-inspect gives the command.
      - that: steps.before.agree || !steps.before.comparable
        else: >-
          The members of ${{ inputs.cluster }} have different data: ${{ steps.before.problems.join(' ') }} Replace the
          member that differs first (etcd-replace-member). etcd-inspect gives the command.
      - that: steps.before.healthy && steps.before.problems.size() == 0 && steps.before.learners == 0
        else: >-
          Fix the problems of ${{ inputs.cluster }} first (etcd-inspect shows how):
          ${{ steps.before.problems.join(' ') }}
  - id: pause
    uses: etcd.maintenance.estimate
  - set:
      backup: ''
      backupHost: ''
      revision: 0
      freed: ${{ [""].take(0) }}
      freedBytes: 0

  - phase: Back up and compact
  - id: disks
    name: confirm that the disks have enough free space
    if: steps.pause.unmeasured.size() > 0 && !inputs.acknowledgeDiskSpace
    approve:
      message: >-
        Without SSH, Quorate cannot measure the free disk space of ${{ steps.pause.unmeasured.join(', ') }}.
        Defragmentation writes a second copy of the database (up to ${{ asBytes(steps.before.dbSizeBytes) }}), and etcd
        exits if its disk fills up. Approve only if each disk has that much free space.
  - id: consent
    name: accept an outage of ${{ inputs.cluster }} during defragmentation
    if: steps.before.margin < 1
    approve:
      covers: { harm: outage }
      consequences:
        - kind: problem
          text: ${{ inputs.cluster }} has ${{ steps.before.voters }} voting member(s) and cannot tolerate losing any.
        - { kind: change, text: 'defragment its databases (up to ${{ asBytes(steps.before.dbSizeBytes) }}).' }
        - { kind: effect, text: It may be unavailable meanwhile. }
        - ${{ steps.pause.forecast }}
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
        noReturn: Compaction cannot be undone. The deleted revisions exist only in backups.
      - set:
          revision: ${{ steps.compacted.revision }}

  - phase: Defragment
  - id: plan # Plan after compacting, because compaction frees space inside the databases.
    uses: etcd.maintenance.plan
    with:
      atLeastBytes: ${{ inputs.atLeast }}
  - name: compare the pauses with the leases again # Compaction may have shortened the pauses.
    if: >-
      steps.pause.forecast.exists(c, c.kind == "warning") &&
      steps.plan.members.exists(m, m.worth || inputs.members == "all")
    steps:
      - id: latest
        uses: etcd.maintenance.estimate
      - id: leases # A full database already rejects writes, and a cluster without margin has had this question.
        name: accept that a pause may outlast a lease
        if: >-
          steps.latest.forecast.exists(c, c.kind == "warning") && !inputs.acknowledgeLeases &&
          steps.before.alarms.size() == 0 && steps.before.margin >= 1
        approve:
          covers: { harm: disruption }
          expires: 10m # An unattended run must not keep the cluster locked, because backups wait for the lock.
          consequences:
            - { kind: change, text: 'defragment the members of ${{ inputs.cluster }}, one at a time.' }
            - ${{ steps.latest.forecast }}
            - kind: note
              brief: accepting this in advance
              text: >-
                To accept this in advance, set acknowledgeLeases=true. See "Accept long pauses for unattended
                defragmentation" in CHANGELOG.md.
        onFailure: fail
      - id: warned
        name: warn that a pause may outlast a lease
        if: steps.latest.forecast.exists(c, c.kind == "warning")
        notify:
          message: >-
            WARNING for ${{ inputs.cluster }}:
            ${{ steps.latest.forecast.map(c, c.kind == "warning", c.text).join(' ') }}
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
          A member is unhealthy, so ${{ member.name }} was not defragmented. Fix that member, then retry. If it cannot
          be fixed, abort, replace it (etcd-replace-member) and run this runbook again
      - id: now # Leadership can change at any time, so look up the leader again before each member.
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
          acknowledgeDiskSpace: ${{ member.name in steps.pause.unmeasured }}
          outage: ${{ steps.before.margin < 1 }}
      - name: ${{ member.name }} has caught up and the cluster is stable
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
          A member is unhealthy after ${{ member.name }} was defragmented. Fix that member, then retry. If it cannot be
          fixed, abort, replace it (etcd-replace-member) and run this runbook again
      - set:
          freed: "${{ vars.freed + [member.name + ': ' + steps.rewritten.text] }}"
          freedBytes: ${{ vars.freedBytes + steps.rewritten.freedBytes }}

  - phase: Clear the alarms and compare the data
  - id: alarms # An alarm may have been raised since the run started.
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
    name: all members are healthy and have the same data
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
  summary: >-
    Freed ${{ asBytes(vars.freedBytes) }} in the databases of ${{ inputs.cluster }}.
  highlights: [freed, left, advice]
  freedBytes: ${{ vars.freedBytes }}
  freed: ${{ vars.freed }}
  left: "${{ steps.plan.members.map(m, !m.worth && inputs.members != 'all', m.name + ': ' + m.why) }}"
  compactedTo: ${{ vars.revision }}
  wasFull: ${{ steps.before.alarms.size() > 0 }}
  databases: ${{ steps.room.databases }}
  advice: ${{ steps.room.advice }}
  backup: ${{ vars.backup }}
  backupHost: ${{ vars.backupHost }}
