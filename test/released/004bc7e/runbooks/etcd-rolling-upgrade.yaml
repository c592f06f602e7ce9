# yaml-language-server: $schema=../docs/runbook.schema.json
runbook: 1
name: etcd-rolling-upgrade
title: Put every member on another version of etcd, one at a time, the leader last
description: |
  One minor version at a time, or between patches of one, up or down. Before the first member is touched a backup
  is taken, the programs lie on every host with their digests compared, and the new one was asked on each host
  whether it takes the settings of now. As long as one member runs the old minor version, everything can be taken
  back: the old programs stay where they are. Once the last member runs the new one, the cluster's version rises,
  and the way back is etcd-downgrade; so a person is asked before that. Another backup is taken at the end.

inputs:
  cluster:
    type: cluster
    description: The cluster to upgrade
  version:
    type: string
    pattern: '3\.[0-9]+\.[0-9]+'
    description: The version to reach, in full, such as 3.6.16
  soak:
    type: duration
    default: 10s
    description: How long a member must stay healthy on the new version before the next one's turn
  maxLag:
    type: integer
    default: 100
    min: 1
    description: How many entries a member may be behind the others when it is called healthy
  ask:
    type: boolean
    default: true
    description: Wait for a person to approve it before the last member goes to another minor version, while everything can still be taken back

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
        else: "${{ inputs.cluster }} is not as it should be, mend that first: ${{ steps.before.problems.join(' ') }}"
      - that: steps.before.healthy && (steps.before.agree || steps.before.skew > 0 && !steps.before.comparable)
        else: 'the members of ${{ inputs.cluster }} are not all healthy and of one mind.'
      - that: steps.before.margin >= 1
        else: '${{ inputs.cluster }} would lose its quorum while a member is down (${{ steps.before.voters }} voters, margin ${{ steps.before.margin }}). Grow it to three first.'

  - id: plan
    name: hold ${{ inputs.version }} against what is known
    uses: etcd.upgrade.check
    with: { cluster: '${{ inputs.cluster }}', version: '${{ inputs.version }}' }
    onFailure: fail

  - name: '${{ inputs.cluster }} can go from ${{ steps.before.version }} to ${{ inputs.version }}'
    onFailure: fail
    assert:
      - that: steps.plan.problems.size() == 0
        else: "${{ inputs.cluster }} cannot go from ${{ steps.before.version }} to ${{ inputs.version }}: ${{ steps.plan.problems.join(' ') }}"

  - id: backup
    uses: etcd.backup
    with: { cluster: '${{ inputs.cluster }}' }
    onFailure: fail

  # Everywhere first: a host that cannot have the new version is found while all members still run the old one.
  - id: stage
    uses: etcd.binary.stage
    with: { cluster: '${{ inputs.cluster }}', version: '${{ inputs.version }}' }
    onFailure: fail

  # etcd 3.7 panics on what 3.5 wrote into the log, as long as no raft snapshot was taken since.
  - id: renew
    if: steps.plan.oldLogs.size() > 0
    uses: etcd.log.renew
    with: { cluster: '${{ inputs.cluster }}' }

  - id: ready
    name: ask etcd ${{ inputs.version }} on every host whether it takes the settings of now
    uses: etcd.upgrade.check
    with: { cluster: '${{ inputs.cluster }}', version: '${{ inputs.version }}' }
    onFailure: fail

  - name: '${{ inputs.version }} can run on every host'
    onFailure: fail
    assert:
      - that: steps.ready.oldLogs.size() == 0
        else: "The log of ${{ steps.ready.oldLogs.join(', ') }} still begins with entries that etcd ${{ inputs.version }} cannot read. No member was touched."
      - that: steps.ready.staged && steps.ready.problems.size() == 0
        else: "${{ inputs.cluster }} cannot go to ${{ inputs.version }}: ${{ steps.ready.problems.join(' ') }} No member was touched."

  - id: members
    forEach: steps.ready.order
    as: member
    steps:
      # The cluster's version rises with the last one: that is the time to look at the others at leisure.
      - id: last
        if: inputs.ask && steps.ready.kind == "minor" && member.name == steps.ready.order[steps.ready.order.size() - 1].name
        approve:
          message: |
            ${{ member.name }} is the last member of ${{ inputs.cluster }} that runs ${{ member.version }}. Put it on ${{ inputs.version }}, too?

            Once it runs that, ${{ inputs.cluster }} keeps to version ${{ steps.ready.clusterVersion }}, and the way back is etcd-downgrade. Until then the others can be put back to ${{ member.version }}: reject this, and choose rollback.

      - id: well
        name: all members are healthy just before the stop
        gate: etcd.inspect
        with: { cluster: '${{ inputs.cluster }}', maxLag: '${{ inputs.maxLag }}', hash: false }
        until: gate.healthy && gate.alarms.size() == 0 && gate.learners == 0
        every: 200ms
        timeout: 30s

      # Who leads is asked anew each time, and last of all: the leadership moves by itself, too.
      - id: now
        name: look who leads
        uses: etcd.inspect
        with: { cluster: '${{ inputs.cluster }}', hash: false }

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

      # The old program does not start in a cluster whose version has risen. With this member stopped it cannot
      # rise any more, so the look after the stop is the one that counts.
      - id: start
        name: '${{ member.name }}: start etcd ${{ inputs.version }} on ${{ member.host }}'
        uses: service.start
        with: { cluster: '${{ inputs.cluster }}', host: '${{ member.host }}' }
        undo:
          - id: unmoved
            name: 'look whether ${{ inputs.cluster }} still keeps to ${{ steps.before.clusterVersion }}'
            uses: etcd.inspect
            with: { cluster: '${{ inputs.cluster }}', hash: false }
          - assert:
              - that: steps.unmoved.clusterVersion == steps.before.clusterVersion
                else: '${{ inputs.cluster }} keeps to version ${{ steps.unmoved.clusterVersion }} by now: ${{ member.version }} would not start in it. Go forward, or use etcd-downgrade afterwards.'
          - uses: service.stop
            with: { cluster: '${{ inputs.cluster }}', host: '${{ member.host }}' }
          - id: stillUnmoved
            name: 'look whether ${{ inputs.cluster }} still keeps to ${{ steps.before.clusterVersion }}'
            uses: etcd.inspect
            with: { cluster: '${{ inputs.cluster }}', hash: false }
          - assert:
              - that: steps.stillUnmoved.clusterVersion == steps.before.clusterVersion
                else: '${{ inputs.cluster }} went to version ${{ steps.stillUnmoved.clusterVersion }} just before ${{ member.name }} was stopped: ${{ member.version }} would not start in it. Start etcd on ${{ member.host }} again by hand: it is ${{ inputs.version }}.'

      - id: joined
        name: '${{ member.name }} is healthy on ${{ inputs.version }}, and stays so'
        gate: etcd.inspect
        with: { cluster: '${{ inputs.cluster }}', maxLag: '${{ inputs.maxLag }}' }
        until: >-
          gate.healthy && gate.clusterId == steps.before.clusterId &&
          gate.byName[member.name].id == member.id && gate.byName[member.name].version == inputs.version &&
          (gate.agree || gate.skew > 0 && !gate.comparable) && gate.alarms.size() == 0
        stable: ${{ inputs.soak }}
        every: 500ms
        timeout: 10m
        else: '${{ member.name }} did not become healthy on ${{ inputs.version }}'

  - id: risen
    if: steps.ready.kind == "minor"
    name: '${{ inputs.cluster }} keeps to version ${{ steps.ready.clusterVersion }}'
    gate: etcd.inspect
    with: { cluster: '${{ inputs.cluster }}', hash: false }
    until: gate.clusterVersion == steps.ready.clusterVersion && gate.storageVersion == steps.ready.storageVersion
    every: 200ms
    timeout: 5m
    noReturn: '${{ inputs.cluster }} keeps to version ${{ steps.ready.clusterVersion }}: a lower one would not start in it. The way back is etcd-downgrade.'
    else: 'every member runs ${{ inputs.version }}, and the version of the cluster or of its data did not become ${{ steps.ready.clusterVersion }}'

  - name: all members hold the same data
    gate: etcd.inspect
    with: { cluster: '${{ inputs.cluster }}', maxLag: '${{ inputs.maxLag }}' }
    until: gate.healthy && gate.agree && gate.comparable && gate.learners == 0 && gate.problems.size() == 0
    every: 500ms
    timeout: 2m

  # A snapshot belongs to the version that took it.
  - id: afterwards
    if: steps.ready.kind == "minor"
    uses: etcd.backup
    with: { cluster: '${{ inputs.cluster }}' }

  - id: after
    name: look at every member once more
    uses: etcd.inspect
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
