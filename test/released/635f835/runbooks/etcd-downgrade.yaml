# yaml-language-server: $schema=../docs/runbook.schema.json
runbook: 1
name: etcd-downgrade
title: Downgrade every member by one minor version, one at a time, the leader last
description: |
  The run first tells etcd to convert its data for the lower version, while every member still runs the higher
  one. It replaces the first program only when the data of every member is ready. The whole run can be rolled
  back at any time: the programs of the higher version stay on the hosts and can start in a cluster of the
  lower version.

inputs:
  cluster:
    type: cluster
    description: The cluster to downgrade
  version:
    type: string
    pattern: '3\.[0-9]+\.[0-9]+'
    description: The full version to install, such as 3.5.35
  soak:
    type: duration
    default: 10s
    description: How long a member must stay healthy on the lower version before the run goes on to the next one
  maxLag:
    type: integer
    default: 100
    min: 1
    description: How many log entries a healthy member may be behind the others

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
    steps:
      - name: '${{ member.name }}: check that etcd on ${{ member.host }} can be stopped'
        uses: service.status
        with: { cluster: '${{ inputs.cluster }}', host: '${{ member.host }}' }
        onFailure: fail

  - id: plan
    name: check the change to ${{ inputs.version }}
    uses: etcd.downgrade.check
    with: { cluster: '${{ inputs.cluster }}', version: '${{ inputs.version }}' }
    onFailure: fail

  - name: '${{ inputs.cluster }} can go from ${{ steps.before.version }} down to ${{ inputs.version }}'
    onFailure: fail
    assert:
      - that: steps.plan.problems.size() == 0
        else: "${{ inputs.cluster }} cannot be downgraded from ${{ steps.before.newestVersion }} to ${{ inputs.version }}: ${{ steps.plan.problems.join(' ') }}"

  - name: ask etcd whether it can be downgraded
    uses: etcd.downgrade
    with: { cluster: '${{ inputs.cluster }}', action: validate, version: '${{ inputs.version }}' }
    onFailure: fail

  # Every host gets the program first, so that a problem shows before any member is changed.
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

  - id: ready
    name: check that etcd ${{ inputs.version }} accepts the settings on every host
    uses: etcd.downgrade.check
    with: { cluster: '${{ inputs.cluster }}', version: '${{ inputs.version }}' }
    onFailure: fail

  - name: '${{ inputs.version }} can run on every host'
    onFailure: fail
    assert:
      - that: steps.ready.staged && steps.ready.problems.size() == 0
        else: "etcd ${{ inputs.version }} cannot run on every host: ${{ steps.ready.problems.join(' ') }} No member was changed."

  - id: enable
    name: '${{ inputs.cluster }}: let the members go down to ${{ steps.ready.clusterVersion }}'
    uses: etcd.downgrade
    with: { cluster: '${{ inputs.cluster }}', action: enable, version: '${{ inputs.version }}' }
    undo:
      - uses: etcd.downgrade
        with: { cluster: '${{ inputs.cluster }}', action: cancel }
      - name: '${{ inputs.cluster }} keeps to version ${{ steps.before.clusterVersion }} again'
        gate: etcd.inspect
        with: { cluster: '${{ inputs.cluster }}', hash: false }
        until: gate.downgradeTo == "" && (gate.clusterVersion == steps.before.clusterVersion || steps.before.downgradeTo != "")
        every: 200ms
        timeout: 5m

  # etcd accepts the request at once but converts its data seconds later, so the run checks every member.
  - name: every member has written its data for ${{ steps.ready.clusterVersion }}
    gate: etcd.inspect
    with: { cluster: '${{ inputs.cluster }}', hash: false }
    until: >-
      gate.healthy && gate.clusterVersion == steps.ready.clusterVersion &&
      gate.members.all(m, m.storageVersion == steps.ready.clusterVersion || m.version == inputs.version)
    stable: 2s
    every: 200ms
    timeout: 5m

  - id: members
    forEach: steps.ready.order
    as: member
    steps:
      - id: well
        name: all members are healthy just before the stop
        gate: etcd.inspect
        with: { cluster: '${{ inputs.cluster }}', maxLag: '${{ inputs.maxLag }}', hash: false }
        until: gate.healthy && gate.alarms.size() == 0 && gate.learners == 0
        every: 200ms
        timeout: 30s

      # The leadership can move by itself, so the run looks for the leader again before each member.
      - id: now
        name: find the leader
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

      - id: start
        name: '${{ member.name }}: start etcd ${{ inputs.version }} on ${{ member.host }}'
        uses: service.start
        with: { cluster: '${{ inputs.cluster }}', host: '${{ member.host }}' }
        undo:
          - uses: service.stop
            with: { cluster: '${{ inputs.cluster }}', host: '${{ member.host }}' }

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

  - name: '${{ inputs.cluster }} keeps to version ${{ steps.ready.clusterVersion }}, and the downgrade is over'
    gate: etcd.inspect
    with: { cluster: '${{ inputs.cluster }}', hash: false }
    until: >-
      gate.clusterVersion == steps.ready.clusterVersion && gate.downgradeTo == "" &&
      gate.members.all(m, m.version == inputs.version)
    every: 200ms
    timeout: 5m

  - name: all members hold the same data
    gate: etcd.inspect
    with: { cluster: '${{ inputs.cluster }}', maxLag: '${{ inputs.maxLag }}' }
    until: gate.healthy && gate.agree && gate.comparable && gate.learners == 0 && gate.problems.size() == 0
    every: 500ms
    timeout: 2m

  - id: after
    name: look at every member once more
    uses: etcd.inspect
    with: { cluster: '${{ inputs.cluster }}' }

outputs:
  from: '${{ steps.before.newestVersion }}'
  to: '${{ steps.after.version }}'
  clusterVersion: '${{ steps.after.clusterVersion }}'
  storageVersion: '${{ steps.after.storageVersion }}'
  agree: '${{ steps.after.agree }}'
  backup: '${{ steps.backup.path }}'
  backupHost: '${{ steps.backup.host }}'
