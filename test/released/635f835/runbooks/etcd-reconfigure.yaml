# yaml-language-server: $schema=../docs/runbook.schema.json
runbook: 1
name: etcd-reconfigure
title: Change settings or certificates of every member, one at a time, the leader last
description: |
  The run can change quota, compaction, timeouts, logging, feature gates, and the certificates for clients and
  peers. Before it stops the first member, a throw-away etcd on every host tries the new settings. The run
  also compares new certificates with the present ones, so that all members trust each other at every moment.
  The former configuration and certificates stay beside the new ones, and a rollback restores them.

inputs:
  cluster:
    type: cluster
    description: The cluster to change
  settings:
    type: list
    default: []
    description: Settings as FLAG=VALUE with the flag names of etcd, such as quota-backend-bytes=8589934592. FLAG= removes a setting
  certificates:
    type: string
    default: ''
    description: Directory on the worker's machine with one subdirectory for each host. The files have the names of those they replace
  backup:
    type: boolean
    default: true
    description: Take a verified backup first
  soak:
    type: duration
    default: 5s
    description: How long a member must stay healthy before the run goes on to the next one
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

  - id: plan
    uses: etcd.reconfigure.check
    with:
      cluster: '${{ inputs.cluster }}'
      settings: '${{ inputs.settings }}'
      certificates: '${{ inputs.certificates }}'
    onFailure: fail

  - name: '${{ inputs.cluster }} can be changed in this way'
    onFailure: fail
    assert:
      - that: steps.plan.problems.size() == 0
        else: "The settings of ${{ inputs.cluster }} cannot be changed: ${{ steps.plan.problems.join(' ') }}"

  - if: inputs.backup
    uses: etcd.backup
    with: { cluster: '${{ inputs.cluster }}' }
    onFailure: fail

  # Every host tries the settings first, so that a problem shows before any member is stopped.
  - id: trials
    forEach: steps.plan.order
    as: member
    steps:
      - if: inputs.certificates != ""
        uses: etcd.certificates.stage
        with:
          cluster: '${{ inputs.cluster }}'
          host: '${{ member.host }}'
          settings: '${{ steps.plan.settings }}'
          directory: '${{ inputs.certificates }}'
        onFailure: rollback
        undo:
          - uses: etcd.certificates.restore
            with:
              {
                cluster: '${{ inputs.cluster }}',
                host: '${{ member.host }}',
                settings: '${{ steps.plan.settings }}',
              }

      - uses: etcd.settings.try
        with:
          {
            cluster: '${{ inputs.cluster }}',
            host: '${{ member.host }}',
            settings: '${{ steps.plan.settings }}',
          }
        onFailure: rollback

  - id: members
    forEach: steps.plan.order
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
          - name: '${{ member.name }}: start etcd on ${{ member.host }} as it was'
            uses: service.start
            with: { cluster: '${{ inputs.cluster }}', host: '${{ member.host }}' }
          - name: '${{ member.name }} is healthy as it was'
            gate: etcd.inspect
            with: { cluster: '${{ inputs.cluster }}', maxLag: '${{ inputs.maxLag }}', hash: false }
            until: gate.healthy
            stable: 2s
            every: 200ms
            timeout: 10m

      - id: certificates
        if: inputs.certificates != ""
        uses: etcd.certificates.put
        with:
          {
            cluster: '${{ inputs.cluster }}',
            host: '${{ member.host }}',
            settings: '${{ steps.plan.settings }}',
          }
        undo:
          - uses: etcd.certificates.restore
            with:
              {
                cluster: '${{ inputs.cluster }}',
                host: '${{ member.host }}',
                settings: '${{ steps.plan.settings }}',
              }

      - id: configuration
        if: inputs.settings.size() > 0
        uses: etcd.config.set
        with:
          {
            cluster: '${{ inputs.cluster }}',
            host: '${{ member.host }}',
            settings: '${{ steps.plan.settings }}',
          }
        undo:
          - uses: etcd.config.restore
            with: { cluster: '${{ inputs.cluster }}', host: '${{ member.host }}' }

      - id: start
        name: '${{ member.name }}: start etcd on ${{ member.host }}'
        uses: service.start
        with: { cluster: '${{ inputs.cluster }}', host: '${{ member.host }}' }
        undo:
          - uses: service.stop
            with: { cluster: '${{ inputs.cluster }}', host: '${{ member.host }}' }

      - id: back
        name: '${{ member.name }} is healthy again, and stays so'
        gate: etcd.inspect
        with: { cluster: '${{ inputs.cluster }}', maxLag: '${{ inputs.maxLag }}', hash: false }
        until: gate.healthy && gate.clusterId == steps.before.clusterId && gate.byName[member.name].id == member.id
        stable: ${{ inputs.soak }}
        every: 200ms
        timeout: 10m
        else: '${{ member.name }} did not become healthy with the new settings'

  - name: all members hold the same data
    gate: etcd.inspect
    with: { cluster: '${{ inputs.cluster }}', maxLag: '${{ inputs.maxLag }}' }
    until: gate.healthy && (gate.agree || gate.skew > 0 && !gate.comparable) && gate.learners == 0 && gate.problems.size() == 0
    every: 500ms
    timeout: 2m

outputs:
  settings: '${{ steps.plan.settings }}'
  certificates: '${{ inputs.certificates }}'
  members: '${{ steps.plan.order.map(m, m.name) }}'
  warnings: '${{ steps.plan.warnings }}'
