# yaml-language-server: $schema=../docs/runbook.schema.json
runbook: 1
name: etcd-maintenance
title: Give back the space that old revisions and deleted keys have left, member by member, the leader last
description: |
  Takes a backup, forgets old revisions, and has each member rewrite its database where that is worth the pause:
  one at a time, all others healthy, the leader last and only after it has handed over. A database that is full
  (alarm NOSPACE, no writes any more) is healed in the same way: the alarm is lowered once every database is well
  below its quota, and a write through every member proves it. An alarm that says CORRUPT stops everything, unless
  the member that it names is gone and all others hold the same data: then it is lowered. What
  old revisions held cannot be had back, except from the backup.

inputs:
  cluster:
    type: cluster
    description: The cluster to maintain
  compact:
    type: boolean
    default: true
    description: Forget old revisions first. Not needed where the cluster or its clients do so, as Kubernetes does
  keep:
    type: integer
    default: 10000
    min: 0
    description: How many revisions before the newest stay readable, for those who watch. 0 frees most
  members:
    type: enum
    values: [worthwhile, all]
    default: worthwhile
    description: Defragment where it is worth it, or every member
  atLeast:
    type: bytes
    default: 100MiB
    description: What has to be gained, when it is 45 % of the file; else twice that. A third will do beyond 80 % of the quota
  backup:
    type: boolean
    default: true
    description: Take a verified backup first
  soak:
    type: duration
    default: 5s
    description: How long all members must stay healthy before the next one's turn
  maxLag:
    type: integer
    default: 100
    min: 1
    description: How many entries a member may be behind the others when it is called healthy

cluster: ${{ inputs.cluster }}

steps:
  # A member that was removed by hand leaves its alarm behind: nobody is left whose data it could be about.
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

  # NOSPACE does not make a member unhealthy here: it is what this runbook heals.
  - id: before
    name: look at every member
    uses: etcd.inspect
    with: { cluster: '${{ inputs.cluster }}', maxLag: '${{ inputs.maxLag }}', tolerate: [NOSPACE] }
    onFailure: fail

  - name: nothing is wrong that maintenance would make worse
    onFailure: fail
    assert:
      - that: steps.before.alarms.all(alarm, alarm.startsWith("NOSPACE"))
        else: "data is not to be trusted: ${{ steps.before.alarms.join(', ') }}. Replace the member that is named (etcd-replace-member) before anything else. Nothing was changed."
      - that: steps.before.agree || !steps.before.comparable
        else: "the members of ${{ inputs.cluster }} hold different data: ${{ steps.before.problems.join(' ') }} Replace the one that differs from the others (etcd-replace-member) before anything else. Nothing was changed."
      - that: steps.before.healthy && steps.before.problems.size() == 0 && steps.before.learners == 0
        else: "${{ inputs.cluster }} is not as it should be, mend that first (etcd-inspect says how): ${{ steps.before.problems.join(' ') }}"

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
    name: '${{ inputs.cluster }} answers nothing while a member is defragmented'
    if: vars.outage
    approve:
      message: |
        ${{ inputs.cluster }} has ${{ steps.before.voters }} voting member(s): it cannot do without one, so it may
        answer nothing while a member rewrites its database of up to ${{ asBytes(steps.before.dbSizeBytes) }}. That
        takes seconds for each gigabyte, on a slow disk a minute.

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
    name: forget old revisions
    if: inputs.compact
    steps:
      - id: compacted
        uses: etcd.compact
        with: { cluster: '${{ inputs.cluster }}', keep: '${{ inputs.keep }}' }
        noReturn: 'old revisions are forgotten; what keys were before is only in a backup.'
      - set:
          revision: '${{ steps.compacted.revision }}'

  # After the compaction, which makes the holes.
  - id: plan
    uses: etcd.maintenance.plan
    with: { cluster: '${{ inputs.cluster }}', atLeastBytes: '${{ inputs.atLeast }}' }

  - id: members
    forEach: steps.plan.members.filter(m, m.worth || inputs.members == "all")
    as: member
    steps:
      - name: all members are healthy just before ${{ member.name }} is busy
        gate: etcd.inspect
        with:
          cluster: '${{ inputs.cluster }}'
          maxLag: '${{ inputs.maxLag }}'
          hash: false
          tolerate: [NOSPACE]
        until: gate.healthy && gate.learners == 0
        every: 200ms
        timeout: 1m
        else: 'not all members are healthy, so ${{ member.name }} was not defragmented. Bring back the one that is not (or abort, replace it with etcd-replace-member, and start again), then retry'

      # Who leads is asked anew each time, and last of all: the leadership moves by itself, too.
      - id: now
        name: look who leads
        uses: etcd.inspect
        with: { cluster: '${{ inputs.cluster }}', hash: false, tolerate: [NOSPACE] }

      - id: leadership
        if: steps.now.leader == member.name && steps.now.voters > 1
        steps:
          - uses: etcd.leader.move
            with: { cluster: '${{ inputs.cluster }}', from: '${{ member.name }}' }

      - id: rewritten
        name: '${{ member.name }}: rewrite the database without its holes'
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
        else: 'after ${{ member.name }} was defragmented not all members are healthy. Bring back the one that is not (or abort, replace it with etcd-replace-member, and start again), then retry'

      - set:
          freed: >-
            ${{ vars.freed + [member.name + ": " + asBytes(steps.rewritten.freedBytes) + " of " +
            asBytes(steps.rewritten.beforeBytes) + " given back in " + asDuration(steps.rewritten.tookMs)] }}
          freedBytes: '${{ vars.freedBytes + steps.rewritten.freedBytes }}'

  # Asked again: it may have been raised since the beginning.
  - id: alarms
    name: look which alarms are raised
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
