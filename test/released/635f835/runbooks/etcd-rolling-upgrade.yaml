# yaml-language-server: $schema=../docs/runbook.schema.json
runbook: 1
name: etcd-rolling-upgrade
title: Change the etcd version of every member, one at a time, the leader last
description: |
  The run moves the cluster to the next minor version, or to a higher or lower patch of the same one. It first
  takes a backup, copies the new programs to every host, compares their digests, and checks that the new
  version accepts the present settings. The old programs stay on the hosts, so the run can be rolled back
  while one member still runs the old minor version. Once the last member runs the new one, the version of the
  cluster rises, and the only way back is etcd-downgrade. The run therefore asks for approval before that
  step. After a change of the minor version, it takes another backup.

inputs:
  cluster:
    type: cluster
    description: The cluster to upgrade
  version:
    type: string
    pattern: '3\.[0-9]+\.[0-9]+'
    description: The full version to install, such as 3.6.16
  soak:
    type: duration
    default: 10s
    description: How long a member must stay healthy on the new version before the run goes on to the next one
  maxLag:
    type: integer
    default: 100
    min: 1
    description: How many log entries a healthy member may be behind the others
  ask:
    type: boolean
    default: true
    description: Wait for approval before the last member changes to another minor version, while a rollback is still possible

cluster: ${{ inputs.cluster }}

steps:
  - id: before
    name: look at every member
    uses: etcd.inspect
    with: { cluster: '${{ inputs.cluster }}', maxLag: '${{ inputs.maxLag }}' }
    onFailure: fail

  - name: the cluster can spare a member
    onFailure: fail
    assert:
      - that: steps.before.problems.size() == 0
        else: "Fix the problems of ${{ inputs.cluster }} first: ${{ steps.before.problems.join(' ') }}"
      - that: steps.before.healthy && (steps.before.agree || steps.before.skew > 0 && !steps.before.comparable)
        else: 'Members of ${{ inputs.cluster }} are unhealthy or hold different data.'
      - that: steps.before.margin >= 1
        else: '${{ inputs.cluster }} would lose its quorum while a member is down (${{ steps.before.voters }} voters, margin ${{ steps.before.margin }}). Add members first (etcd-expand).'

  # The run ends here if a kubelet runs etcd and the inventory names another service manager.
  - id: services
    forEach: steps.before.members.sortedBy(m, m.name)
    as: member
    maxParallel: 10
    steps:
      - name: '${{ member.name }}: check that etcd on ${{ member.host }} can be stopped'
        uses: service.status
        with: { cluster: '${{ inputs.cluster }}', host: '${{ member.host }}' }
        onFailure: fail

  - id: plan
    name: check the change to ${{ inputs.version }}
    uses: etcd.upgrade.check
    with: { cluster: '${{ inputs.cluster }}', version: '${{ inputs.version }}' }
    onFailure: fail

  - name: '${{ inputs.cluster }} can go from ${{ steps.before.version }} to ${{ inputs.version }}'
    onFailure: fail
    assert:
      - that: steps.plan.problems.size() == 0
        else: "${{ inputs.cluster }} cannot be upgraded from ${{ steps.before.version }} to ${{ inputs.version }}: ${{ steps.plan.problems.join(' ') }}"

  # Every host gets the new program first, so that a problem shows while all members still run the old
  # version.
  - name: take a backup and install ${{ inputs.version }} beside the running version
    parallel:
      - id: backup
        uses: etcd.backup
        with: { cluster: '${{ inputs.cluster }}' }
        onFailure: fail
      - id: stage
        uses: etcd.binary.stage
        with: { cluster: '${{ inputs.cluster }}', version: '${{ inputs.version }}' }
        onFailure: fail

  # etcd 3.7 panics if its log has entries from 3.5 that are newer than the last raft snapshot.
  - id: renew
    if: steps.plan.oldLogs.size() > 0
    uses: etcd.log.renew
    with: { cluster: '${{ inputs.cluster }}' }

  - id: ready
    name: check that etcd ${{ inputs.version }} accepts the settings on every host
    uses: etcd.upgrade.check
    with: { cluster: '${{ inputs.cluster }}', version: '${{ inputs.version }}', again: true }
    onFailure: fail

  - name: '${{ inputs.version }} can run on every host'
    onFailure: fail
    assert:
      - that: steps.ready.oldLogs.size() == 0
        else: "The log of ${{ steps.ready.oldLogs.join(', ') }} still begins with entries that etcd ${{ inputs.version }} cannot read. No member was changed."
      - that: steps.ready.staged && steps.ready.problems.size() == 0
        else: "etcd ${{ inputs.version }} cannot run on every host: ${{ steps.ready.problems.join(' ') }} No member was changed."

  - id: members
    forEach: steps.ready.order
    as: member
    steps:
      # The version of the cluster rises with the last member, so a person can check the others first.
      - id: last
        if: inputs.ask && steps.ready.kind == "minor" && member.name == steps.ready.order[steps.ready.order.size() - 1].name
        approve:
          message: |
            ${{ member.name }} is the last member of ${{ inputs.cluster }} that runs ${{ member.version }}. Upgrade it to ${{ inputs.version }}, too?

            After that, ${{ inputs.cluster }} is at version ${{ steps.ready.clusterVersion }}, and only etcd-downgrade leads back. To put the other members back to ${{ member.version }} now, reject this and choose rollback.

      # The leadership can move by itself, so the run looks for the leader again before each member.
      - id: now
        name: all members are healthy just before the stop
        gate: etcd.inspect
        with: { cluster: '${{ inputs.cluster }}', maxLag: '${{ inputs.maxLag }}', hash: false }
        until: gate.healthy && gate.alarms.size() == 0 && gate.learners == 0
        every: 200ms
        timeout: 30s

      - id: leadership
        if: steps.now.leader == member.name
        steps:
          - uses: etcd.leader.move
            with: { cluster: '${{ inputs.cluster }}', from: '${{ member.name }}' }

      - id: stop
        name: '${{ member.name }}: stop etcd on ${{ member.host }}'
        uses: service.stop
        with: { cluster: '${{ inputs.cluster }}', host: '${{ member.host }}' }
        undo:
          - name: '${{ member.name }}: start etcd ${{ member.version }} on ${{ member.host }} again'
            uses: service.start
            with: { cluster: '${{ inputs.cluster }}', host: '${{ member.host }}' }
          - name: '${{ member.name }} is healthy on ${{ member.version }} again'
            gate: etcd.inspect
            with: { cluster: '${{ inputs.cluster }}', maxLag: '${{ inputs.maxLag }}', hash: false }
            until: gate.healthy && gate.byName[member.name].version == member.version
            stable: 2s
            every: 200ms
            timeout: 10m

      - id: switch
        uses: etcd.binary.switch
        with:
          cluster: '${{ inputs.cluster }}'
          host: '${{ member.host }}'
          version: '${{ inputs.version }}'
        undo:
          - uses: etcd.binary.restore
            with: { cluster: '${{ inputs.cluster }}', host: '${{ member.host }}' }

      # The old program does not start once the version of the cluster has risen. The version cannot rise
      # while this member is stopped, so the check after the stop decides.
      - id: start
        name: '${{ member.name }}: start etcd ${{ inputs.version }} on ${{ member.host }}'
        uses: service.start
        with: { cluster: '${{ inputs.cluster }}', host: '${{ member.host }}' }
        undo:
          - id: unmoved
            name: 'check that ${{ inputs.cluster }} is still at version ${{ steps.before.clusterVersion }}'
            uses: etcd.inspect
            with: { cluster: '${{ inputs.cluster }}', hash: false }
          - assert:
              - that: steps.unmoved.clusterVersion != ""
                else: 'No member reports the version of ${{ inputs.cluster }}, so ${{ member.version }} might not start in it.'
              - that: steps.unmoved.clusterVersion == steps.before.clusterVersion
                else: '${{ inputs.cluster }} is already at version ${{ steps.unmoved.clusterVersion }}, where ${{ member.version }} does not start. Finish the upgrade, then use etcd-downgrade if you need to.'
          - uses: service.stop
            with: { cluster: '${{ inputs.cluster }}', host: '${{ member.host }}' }
          - id: stillUnmoved
            name: 'check that ${{ inputs.cluster }} is still at version ${{ steps.before.clusterVersion }}'
            uses: etcd.inspect
            with: { cluster: '${{ inputs.cluster }}', hash: false }
          - assert:
              - that: steps.stillUnmoved.clusterVersion != "" && steps.stillUnmoved.clusterVersion == steps.before.clusterVersion
                else: '${{ inputs.cluster }} went to version ${{ steps.stillUnmoved.clusterVersion }} just before ${{ member.name }} stopped, and ${{ member.version }} does not start there. Start etcd ${{ inputs.version }} on ${{ member.host }} by hand.'

      - id: joined
        name: '${{ member.name }} is healthy on ${{ inputs.version }}, and stays so'
        gate: etcd.inspect
        with: { cluster: '${{ inputs.cluster }}', maxLag: '${{ inputs.maxLag }}', hash: false }
        until: >-
          gate.healthy && gate.clusterId == steps.before.clusterId &&
          gate.byName[member.name].id == member.id && gate.byName[member.name].version == inputs.version &&
          gate.alarms.size() == 0
        stable: ${{ inputs.soak }}
        every: 200ms
        timeout: 10m
        else: '${{ member.name }} did not become healthy on ${{ inputs.version }}'

      # This reads the keys of every member, so the run does it once and not while it waits.
      - id: same
        name: '${{ member.name }} holds the same data as the others'
        gate: etcd.inspect
        with: { cluster: '${{ inputs.cluster }}', maxLag: '${{ inputs.maxLag }}' }
        until: gate.healthy && (gate.agree || gate.skew > 0 && !gate.comparable)
        every: 500ms
        timeout: 10m
        else: '${{ member.name }} does not hold the same data as the others'

  - id: risen
    if: steps.ready.kind == "minor"
    name: '${{ inputs.cluster }} keeps to version ${{ steps.ready.clusterVersion }}'
    gate: etcd.inspect
    with: { cluster: '${{ inputs.cluster }}', hash: false }
    until: gate.clusterVersion == steps.ready.clusterVersion && gate.storageVersion == steps.ready.storageVersion
    every: 200ms
    timeout: 5m
    noReturn: '${{ inputs.cluster }} is now at version ${{ steps.ready.clusterVersion }}, where older programs do not start. To go back, use etcd-downgrade.'
    else: 'Every member runs ${{ inputs.version }}, but the cluster or its data did not reach version ${{ steps.ready.clusterVersion }}'

  - id: after
    name: all members hold the same data
    gate: etcd.inspect
    with: { cluster: '${{ inputs.cluster }}', maxLag: '${{ inputs.maxLag }}' }
    until: gate.healthy && gate.agree && gate.comparable && gate.learners == 0 && gate.problems.size() == 0
    every: 500ms
    timeout: 2m

  # The first backup belongs to the old version.
  - id: afterwards
    if: steps.ready.kind == "minor"
    uses: etcd.backup
    with: { cluster: '${{ inputs.cluster }}' }

outputs:
  from: '${{ steps.before.version }}'
  to: '${{ steps.after.version }}'
  clusterVersion: '${{ steps.after.clusterVersion }}'
  storageVersion: '${{ steps.after.storageVersion }}'
  warnings: '${{ steps.ready.warnings }}'
  agree: '${{ steps.after.agree }}'
  backup: '${{ steps.backup.path }}'
  backupHost: '${{ steps.backup.host }}'
