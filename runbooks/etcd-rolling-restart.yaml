# yaml-language-server: $schema=../docs/runbook.schema.json
runbook: 1
name: etcd-rolling-restart
title: Restart every member, one at a time, the leader last
situation: Other settings, or a restart
description: |
  Use this after a manual change of the configuration, after an update of the kernel or a library, or against
  a memory leak. A throw-away etcd on each host first tries the present configuration, so that a mistake shows
  before any member is stopped. Then the run restarts each member on its host with its own data. It goes on to
  the next member once this one has caught up and has stayed healthy. The leader hands over its leadership
  before it is stopped. A cluster of one member is down during the restart, so the run asks first.

inputs:
  cluster:
    type: cluster
    description: The cluster to restart
  soak:
    type: duration
    default: 5s
    description: How long a member must stay healthy before the run goes on to the next one
  maxLag:
    type: integer
    default: 100
    min: 1
    description: How many log entries a healthy member may be behind the others
  tryFirst:
    type: boolean
    default: true
    description: First try the configuration of each host with a throw-away etcd. This needs the etcd program in binDir there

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
      - that: steps.before.margin >= 1 || steps.before.members.size() == 1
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

  # Every host tries its present settings first, so that a problem shows before any member is stopped.
  - id: trials
    if: inputs.tryFirst
    forEach: steps.before.members.sortedBy(m, m.name)
    as: member
    maxParallel: 10
    steps:
      - name: '${{ member.name }}: see that etcd starts with what is written on ${{ member.host }}'
        uses: etcd.settings.try
        with: { cluster: '${{ inputs.cluster }}', host: '${{ member.host }}' }
        onFailure: fail

  - id: consent
    name: '${{ inputs.cluster }} does not answer while its only member is down'
    if: steps.before.voters == 1
    approve:
      message: |
        ${{ inputs.cluster }} has only one member. It does not answer from the stop of that member until its start,
        usually for some seconds. Restart it now?

  - id: members
    forEach: steps.before.members.sortedBy(m, m.name).sortedBy(m, m.isLeader)
    as: member
    steps:
      # The leadership can move by itself, so the run looks for the leader again before each member.
      - id: now
        name: all members are healthy just before the stop
        gate: etcd.inspect
        with: { cluster: '${{ inputs.cluster }}', maxLag: '${{ inputs.maxLag }}', hash: false }
        until: gate.healthy && gate.alarms.size() == 0 && gate.learners == 0
        every: 200ms
        timeout: 30s
        else: 'A member is unhealthy, so none was stopped'

      - id: leadership
        if: steps.now.leader == member.name && steps.before.voters > 1
        steps:
          - uses: etcd.leader.move
            with: { cluster: '${{ inputs.cluster }}', from: '${{ member.name }}' }

      - id: restart
        name: '${{ member.name }}: restart etcd on ${{ member.host }}'
        uses: service.restart
        with: { cluster: '${{ inputs.cluster }}', host: '${{ member.host }}', alone: '${{ steps.before.voters == 1 }}' }
        undo:
          - name: '${{ member.name }}: see that etcd runs on ${{ member.host }}'
            uses: service.start
            with: { cluster: '${{ inputs.cluster }}', host: '${{ member.host }}' }

      # This step checks only the restarted member. If another one has failed, the check before the next stop
      # asks a person.
      - id: back
        name: '${{ member.name }} is healthy again, and stays so'
        gate: etcd.inspect
        with: { cluster: '${{ inputs.cluster }}', maxLag: '${{ inputs.maxLag }}', hash: false }
        until: >-
          gate.byName[member.name].healthy && gate.byName[member.name].id == member.id && gate.leader != "" &&
          gate.clusterId == steps.before.clusterId
        stable: ${{ inputs.soak }}
        every: 200ms
        timeout: 10m
        else: '${{ member.name }} did not become healthy after its restart'

  - id: after
    name: all members hold the same data
    gate: etcd.inspect
    with: { cluster: '${{ inputs.cluster }}', maxLag: '${{ inputs.maxLag }}' }
    until: gate.healthy && (gate.agree || gate.skew > 0 && !gate.comparable) && gate.learners == 0 && gate.problems.size() == 0
    every: 500ms
    timeout: 2m

outputs:
  members: '${{ steps.before.members.map(m, m.name) }}'
  leader: '${{ steps.after.leader }}'
  version: '${{ steps.after.version }}'
  agree: '${{ steps.after.agree }}'
