# yaml-language-server: $schema=../docs/runbook.schema.json
runbook: 1
name: etcd-maintenance
title: Free unused space in the databases, one member at a time, the leader last
description: |
  The run takes a backup, compacts old revisions, and defragments each database where the gain is worth the
  pause. It defragments one member at a time, while all others are healthy. The leader comes last and first
  hands over its leadership. This also repairs a full database, which has the alarm NOSPACE and refuses
  writes. The run clears that alarm once every database is well below its quota, and then tests a write
  through every member. The alarm CORRUPT ends the run, unless it names a removed member and all others hold
  the same data. In that case, the run clears it. Compacted revisions exist only in the backup.

inputs:
  cluster:
    type: cluster
    description: The cluster to maintain
  compact:
    type: boolean
    default: true
    description: Compact old revisions first. This is not needed if the cluster or its clients already do so, as Kubernetes does
  keep:
    type: integer
    default: 10000
    min: 0
    description: How many revisions before the newest stay readable for clients that watch. 0 frees the most space
  members:
    type: enum
    values: [worthwhile, all]
    default: worthwhile
    description: Defragment only the members where it is worth the pause, or all
  atLeast:
    type: bytes
    default: 100MiB
    description: The space that a defragmentation must free if that is 45 % of the file; otherwise twice as much. A third is enough above 80 % of the quota
  backup:
    type: boolean
    default: true
    description: Take a verified backup first
  soak:
    type: duration
    default: 5s
    description: How long all members must stay healthy before the run goes on to the next one
  maxLag:
    type: integer
    default: 100
    min: 1
    description: How many log entries a healthy member may be behind the others

cluster: ${{ inputs.cluster }}

steps:
  # A member that was removed by hand leaves its alarm behind, although its data is no longer in the cluster.
  - id: first
    name: look at the alarms
    uses: etcd.inspect
    with: { cluster: '${{ inputs.cluster }}', maxLag: '${{ inputs.maxLag }}', tolerate: [NOSPACE] }
    onFailure: fail

  - id: orphans
    if: steps.first.alarms.exists(alarm, alarm.startsWith("CORRUPT on the member with ID "))
    steps:
      - name: lower the alarm of a member that is gone, if all others hold the same data
        uses: etcd.alarm.disarm
        with: { cluster: '${{ inputs.cluster }}', gone: true }
        onFailure: fail

  # This runbook repairs NOSPACE, so a member with that alarm counts as healthy.
  - id: before
    name: look at every member
    uses: etcd.inspect
    with: { cluster: '${{ inputs.cluster }}', maxLag: '${{ inputs.maxLag }}', tolerate: [NOSPACE] }
    onFailure: fail

  - name: maintenance is safe
    onFailure: fail
    assert:
      - that: steps.before.alarms.all(alarm, alarm.startsWith("NOSPACE"))
        else: "An alarm reports corrupt data: ${{ steps.before.alarms.join(', ') }}. Replace that member first (etcd-replace-member). Nothing was changed."
      - that: steps.before.agree || !steps.before.comparable
        else: "The members of ${{ inputs.cluster }} hold different data: ${{ steps.before.problems.join(' ') }} Replace the one that differs from the others first (etcd-replace-member). Nothing was changed."
      - that: steps.before.healthy && steps.before.problems.size() == 0 && steps.before.learners == 0
        else: "Fix the problems of ${{ inputs.cluster }} first (etcd-inspect shows how): ${{ steps.before.problems.join(' ') }}"

  - name: note how full it is
    set:
      full: '${{ steps.before.alarms.size() > 0 }}'
      outage: '${{ steps.before.margin < 1 }}'
      backup: ''
      backupHost: ''
      revision: '${{ 0 }}'
      freed: '${{ [""].filter(text, text != "") }}'
      freedBytes: '${{ 0 }}'

  - id: consent
    name: '${{ inputs.cluster }} does not answer while a member is defragmented'
    if: vars.outage
    approve:
      message: |
        ${{ inputs.cluster }} has ${{ steps.before.voters }} voting member(s) and needs all of them. It may not answer
        while a member rewrites its database of up to ${{ asBytes(steps.before.dbSizeBytes) }}. Each gigabyte takes
        seconds, or a minute on a slow disk. Defragment now?

  - id: safety
    name: take a backup
    if: inputs.backup
    steps:
      - id: taken
        uses: etcd.backup
        with: { cluster: '${{ inputs.cluster }}' }
      - set:
          backup: '${{ steps.taken.path }}'
          backupHost: '${{ steps.taken.host }}'

  - id: history
    name: delete old revisions
    if: inputs.compact
    steps:
      - id: compacted
        uses: etcd.compact
        with: { cluster: '${{ inputs.cluster }}', keep: '${{ inputs.keep }}' }
        noReturn: 'Old revisions are deleted. Earlier values of keys are only in backups.'
      - set:
          revision: '${{ steps.compacted.revision }}'

  # The plan comes after the compaction, because that frees space inside the databases.
  - id: plan
    uses: etcd.maintenance.plan
    with: { cluster: '${{ inputs.cluster }}', atLeastBytes: '${{ inputs.atLeast }}' }

  - id: members
    forEach: steps.plan.members.filter(m, m.worth || inputs.members == "all")
    as: member
    steps:
      - name: all members are healthy before ${{ member.name }} is defragmented
        gate: etcd.inspect
        with:
          cluster: '${{ inputs.cluster }}'
          maxLag: '${{ inputs.maxLag }}'
          hash: false
          tolerate: [NOSPACE]
        until: gate.healthy && gate.learners == 0
        every: 200ms
        timeout: 1m
        else: 'A member is unhealthy, so ${{ member.name }} was not defragmented. Bring that member back, then retry. If it cannot come back, abort, replace it (etcd-replace-member) and start again'

      # The leadership can move by itself, so the run looks for the leader again before each member.
      - id: now
        name: find the leader
        uses: etcd.inspect
        with: { cluster: '${{ inputs.cluster }}', hash: false, tolerate: [NOSPACE] }

      - id: leadership
        if: steps.now.leader == member.name && steps.now.voters > 1
        steps:
          - uses: etcd.leader.move
            with: { cluster: '${{ inputs.cluster }}', from: '${{ member.name }}' }

      - id: rewritten
        name: '${{ member.name }}: defragment the database'
        uses: etcd.defragment
        with: { cluster: '${{ inputs.cluster }}', member: '${{ member.name }}', outage: '${{ vars.outage }}' }

      - name: '${{ member.name }} has caught up, and all stay healthy'
        gate: etcd.inspect
        with:
          cluster: '${{ inputs.cluster }}'
          maxLag: '${{ inputs.maxLag }}'
          hash: false
          tolerate: [NOSPACE]
        until: gate.healthy && gate.clusterId == steps.before.clusterId
        stable: ${{ inputs.soak }}
        every: 200ms
        timeout: 2m
        else: 'A member is unhealthy after ${{ member.name }} was defragmented. Bring that member back, then retry. If it cannot come back, abort, replace it (etcd-replace-member) and start again'

      - set:
          freed: >-
            ${{ vars.freed + [member.name + ": " + asBytes(steps.rewritten.freedBytes) + " of " +
            asBytes(steps.rewritten.beforeBytes) + " given back in " + asDuration(steps.rewritten.tookMs)] }}
          freedBytes: '${{ vars.freedBytes + steps.rewritten.freedBytes }}'

  # An alarm may have been raised since the start of the run.
  - id: alarms
    name: look at the alarms
    uses: etcd.inspect
    with: { cluster: '${{ inputs.cluster }}', hash: false, tolerate: [NOSPACE] }

  - id: space
    name: take writes again
    if: steps.alarms.alarms.size() > 0
    steps:
      - id: lowered
        uses: etcd.alarm.disarm
        with: { cluster: '${{ inputs.cluster }}' }
      - name: write through every member
        uses: etcd.probe.write
        with: { cluster: '${{ inputs.cluster }}' }
        retry: { attempts: 3, interval: 1s }

  - id: after
    name: all members are healthy and hold the same data
    gate: etcd.inspect
    with: { cluster: '${{ inputs.cluster }}', maxLag: '${{ inputs.maxLag }}' }
    until: >-
      gate.healthy && (gate.agree && gate.comparable || gate.skew > 0 && !gate.comparable) &&
      gate.learners == 0 && gate.alarms.size() == 0 && gate.problems.size() == 0
    every: 500ms
    timeout: 2m

  - id: room
    name: see how much room there is now
    uses: etcd.maintenance.plan
    with: { cluster: '${{ inputs.cluster }}', atLeastBytes: '${{ inputs.atLeast }}' }

outputs:
  freedBytes: '${{ vars.freedBytes }}'
  freed: '${{ vars.freed }}'
  left: "${{ steps.plan.members.filter(m, !m.worth && inputs.members != 'all').map(m, m.name + ': ' + m.why) }}"
  compactedTo: '${{ vars.revision }}'
  wasFull: '${{ vars.full }}'
  databases: >-
    ${{ steps.room.members.map(m, m.name + ": " + asBytes(m.dbSizeBytes) + (m.quotaBytes > 0 ? " of a quota of " +
    asBytes(m.quotaBytes) : "")) }}
  advice: '${{ steps.room.advice }}'
  backup: '${{ vars.backup }}'
  backupHost: '${{ vars.backupHost }}'
