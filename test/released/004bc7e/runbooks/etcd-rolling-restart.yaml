# yaml-language-server: $schema=../docs/runbook.schema.json
runbook: 1
name: etcd-rolling-restart
title: Restart every member, one at a time, the leader last
description: |
  For a configuration that was changed by hand, a kernel or library that was replaced, or a leak. First a
  throw-away etcd is started on each host with what is written there, so that a mistake shows before any member is
  stopped. Then each is stopped and started where it is, with the data it has; the next one's turn comes when this
  one is healthy, has caught up and has stayed so. The leader hands over before it is stopped.

inputs:
  cluster:
    type: cluster
    description: The cluster to restart
  soak:
    type: duration
    default: 5s
    description: How long a member must stay healthy before the next one's turn
  maxLag:
    type: integer
    default: 100
    min: 1
    description: How many entries a member may be behind the others when it is called healthy
  tryFirst:
    type: boolean
    default: true
    description: Start a throw-away etcd with what is written on each host first; needs the program in binDir there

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

  # What one of them no longer starts with is found before the first is stopped.
  - id: trials
    if: inputs.tryFirst
    forEach: steps.before.members.sortedBy(m, m.name)
    as: member
    steps:
      - name: '${{ member.name }}: see that etcd starts with what is written on ${{ member.host }}'
        uses: etcd.settings.try
        with: { cluster: '${{ inputs.cluster }}', host: '${{ member.host }}' }
        onFailure: fail

  - id: members
    forEach: steps.before.members.sortedBy(m, m.name).sortedBy(m, m.isLeader)
    as: member
    steps:
      - name: all members are healthy just before the stop
        gate: etcd.inspect
        with: { cluster: '${{ inputs.cluster }}', maxLag: '${{ inputs.maxLag }}', hash: false }
        until: gate.healthy && gate.alarms.size() == 0 && gate.learners == 0
        every: 200ms
        timeout: 30s
        else: 'not all members are healthy, so none is stopped'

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
          - name: '${{ member.name }}: see that etcd runs on ${{ member.host }}'
            uses: service.start
            with: { cluster: '${{ inputs.cluster }}', host: '${{ member.host }}' }

      - id: start
        name: '${{ member.name }}: start etcd on ${{ member.host }}'
        uses: service.start
        with: { cluster: '${{ inputs.cluster }}', host: '${{ member.host }}' }

      # Of this one alone: should another die meanwhile, the next turn does not begin, and a person is asked.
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

  - name: all members hold the same data
    gate: etcd.inspect
    with: { cluster: '${{ inputs.cluster }}', maxLag: '${{ inputs.maxLag }}' }
    until: gate.healthy && (gate.agree || gate.skew > 0 && !gate.comparable) && gate.learners == 0 && gate.problems.size() == 0
    every: 500ms
    timeout: 2m

  - id: after
    name: look at every member once more
    uses: etcd.inspect
    with: { cluster: '${{ inputs.cluster }}' }

outputs:
  members: '${{ steps.before.members.map(m, m.name) }}'
  leader: '${{ steps.after.leader }}'
  version: '${{ steps.after.version }}'
  agree: '${{ steps.after.agree }}'
