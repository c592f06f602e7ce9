# yaml-language-server: $schema=../docs/runbook.schema.json
runbook: 1
name: etcd-add-member
title: Add one member on an empty host
description: |
  The new member starts without data, as a learner. A learner has no vote, so it does not affect the quorum.
  The run promotes it once it is healthy and in sync. Until then, the run can be rolled back. The new member
  gets its list of peers from etcd, not from the inventory. etcd 3.5.30, 3.6.11, 3.7 and later can add a
  member while another is down, if enough others are healthy. Older versions cannot. To add several members,
  use etcd-expand, which also shows how many failures each size tolerates. To replace a member, use
  etcd-replace-member.

inputs:
  cluster:
    type: cluster
    description: The cluster to add to
  name:
    type: string
    pattern: '[A-Za-z0-9]([A-Za-z0-9._-]*[A-Za-z0-9])?'
    description: Name of the new member
  to:
    type: host
    description: The host for the new member, one of the cluster's spares
  backup:
    type: boolean
    default: true
    description: Take a verified backup first
  stable:
    type: duration
    default: 10s
    description: How long the cluster must stay healthy with the new member
  maxLag:
    type: integer
    default: 100
    min: 1
    description: How many log entries the new member may be behind when it is promoted
  patience:
    type: duration
    default: 2m
    min: 1s
    description: How long the new member may take to start, and how long it may make no progress while it catches up

cluster: ${{ inputs.cluster }}

steps:
  # A problem found here ends the run, because nothing was changed yet.
  - id: before
    name: look at every member
    uses: etcd.inspect
    with: { cluster: '${{ inputs.cluster }}' }
    onFailure: fail

  # The run reuses a member that an interrupted run added for this host, if it never started.
  - name: the cluster can take a member
    onFailure: fail
    assert:
      - that: steps.before.clusterId != "" && steps.before.leader != ""
        else: "The members of ${{ inputs.cluster }} do not agree on a leader: ${{ steps.before.problems.join(' ') }}"
      - that: steps.before.members.all(m, m.name != inputs.name)
        else: '${{ inputs.cluster }} already has a member named ${{ inputs.name }}. Choose another name.'
      - that: steps.before.members.all(m, m.peerHost != inputs.to || m.name.startsWith('(not started'))
        else: '${{ inputs.to }} already runs a member of ${{ inputs.cluster }}. Choose another host.'
      - that: steps.before.alarms.size() == 0
        else: "Clear the alarms first: ${{ steps.before.alarms.join(', ') }}."

  - name: note who is down
    set:
      down: "${{ steps.before.members.filter(m, !m.healthy && !(m.peerHost == inputs.to && m.name.startsWith('(not started'))) }}"

  # Recent versions of etcd can add a member while another is down, if enough others are healthy.
  - if: vars.down.size() > 0
    steps:
      - id: beside
        name: check whether a member can be added while others are down
        uses: etcd.member.plan
        with:
          cluster: '${{ inputs.cluster }}'
          change: expand
          hosts: '${{ [inputs.to] }}'
          names: '${{ [inputs.name] }}'
          even: true
        onFailure: fail
      - name: the others are enough to add a member
        onFailure: fail
        assert:
          - that: steps.beside.problems.size() == 0
            else: "${{ inputs.cluster }} cannot take a member while others are down: ${{ steps.beside.problems.join(' ') }}"

  - name: choose a member as the model
    set:
      model: '${{ steps.before.members.filter(m, m.healthy)[0].name }}'
      modelHost: '${{ steps.before.members.filter(m, m.healthy)[0].host }}'

  - id: destination
    name: '${{ inputs.to }}: check that a member can run there'
    uses: etcd.destination.check
    with:
      {
        cluster: '${{ inputs.cluster }}',
        member: '${{ vars.model }}',
        host: '${{ inputs.to }}',
        joining: true,
        without: '${{ vars.down.map(m, m.host) }}',
      }
    onFailure: fail

  - name: '${{ inputs.to }} can take a member'
    onFailure: fail
    assert:
      - that: steps.destination.problems.size() == 0
        else: "No member can run on ${{ inputs.to }}: ${{ steps.destination.problems.join(' ') }}"

  - name: take a verified snapshot
    if: inputs.backup
    uses: etcd.backup
    with: { cluster: '${{ inputs.cluster }}' }

  - id: add
    name: '${{ inputs.name }}: add it as a learner'
    uses: etcd.member.add
    with: { cluster: '${{ inputs.cluster }}', member: '${{ inputs.name }}', host: '${{ inputs.to }}' }
    undo:
      - name: '${{ inputs.name }}: remove it again'
        uses: etcd.member.withdraw
        with: { cluster: '${{ inputs.cluster }}', id: '${{ steps.add.id }}' }

  - id: configuration
    name: '${{ inputs.to }}: write the configuration'
    uses: etcd.config.write
    with:
      cluster: '${{ inputs.cluster }}'
      member: '${{ inputs.name }}'
      from: '${{ vars.modelHost }}'
      host: '${{ inputs.to }}'
      initialCluster: '${{ steps.add.initialCluster }}'
      state: existing
    undo:
      - uses: etcd.config.restore
        with: { cluster: '${{ inputs.cluster }}', host: '${{ inputs.to }}' }
        skippable: true

  # The host may still be fenced from the removal of an earlier member.
  - id: allow
    name: '${{ inputs.to }}: allow etcd to start'
    uses: service.enable
    with: { cluster: '${{ inputs.cluster }}', host: '${{ inputs.to }}' }
    undo:
      - uses: service.disable
        with: { cluster: '${{ inputs.cluster }}', host: '${{ inputs.to }}' }
        skippable: true

  - id: start
    name: '${{ inputs.name }}: start etcd on ${{ inputs.to }}'
    uses: service.join
    with: { cluster: '${{ inputs.cluster }}', member: '${{ inputs.name }}', host: '${{ inputs.to }}' }
    # The learner stops by itself once it is no longer a member. The steps after that can be skipped if the
    # host has failed.
    undo:
      - name: '${{ inputs.name }}: remove it again'
        uses: etcd.member.withdraw
        with: { cluster: '${{ inputs.cluster }}', id: '${{ steps.add.id }}' }
      - name: '${{ inputs.name }}: stop etcd on ${{ inputs.to }}'
        uses: service.stop
        with: { cluster: '${{ inputs.cluster }}', host: '${{ inputs.to }}' }
        skippable: true
      - name: '${{ inputs.to }}: set aside what it has written'
        uses: dir.setAside
        with: { cluster: '${{ inputs.cluster }}', host: '${{ inputs.to }}' }
        skippable: true

  # The run waits until the learner is in sync. A learner has no vote, so its failure does not affect the
  # quorum.
  - id: promote
    uses: etcd.member.promote
    with:
      cluster: '${{ inputs.cluster }}'
      member: '${{ inputs.name }}'
      id: '${{ steps.add.id }}'
      maxLag: '${{ inputs.maxLag }}'
      patienceMs: '${{ inputs.patience }}'
    noReturn: '${{ inputs.name }} now votes. To remove it, use etcd-remove-member.'

  - name: 'inventory: ${{ inputs.name }} is on ${{ inputs.to }}'
    uses: inventory.add
    with: { cluster: '${{ inputs.cluster }}', member: '${{ inputs.name }}', host: '${{ inputs.to }}' }

  # Members that were down before the run may still be down.
  - name: '${{ inputs.name }} is healthy on ${{ inputs.to }}, and all stay so'
    gate: etcd.inspect
    with: { cluster: '${{ inputs.cluster }}', maxLag: '${{ inputs.maxLag }}', hash: false }
    until: >-
      (gate.healthy || vars.down.size() > 0 && gate.members.all(m, m.healthy || vars.down.exists(d, d.id == m.id))) &&
      gate.clusterId == steps.before.clusterId && gate.learners == 0 && gate.byName[inputs.name].healthy &&
      gate.byName[inputs.name].id == steps.add.id && gate.byName[inputs.name].peerHost == inputs.to
    stable: ${{ inputs.stable }}
    every: 200ms
    timeout: 10m

  # Members that held different data before the run still do. A person has accepted that the new member copies
  # the leader's data.
  - id: after
    name: all members hold the same data
    gate: etcd.inspect
    with: { cluster: '${{ inputs.cluster }}', maxLag: '${{ inputs.maxLag }}' }
    until: >-
      gate.healthy && gate.agree && gate.comparable && gate.alarms.size() == 0 && gate.problems.size() == 0 ||
      vars.down.size() > 0 && gate.agree && gate.alarms.size() == 0 && gate.byName[inputs.name].healthy ||
      steps.before.comparable && !steps.before.agree && gate.byName[inputs.name].healthy
    every: 500ms
    timeout: 2m

  - name: update everything that depends on the membership
    call: etcd-after-change
    with: { cluster: '${{ inputs.cluster }}' }

outputs:
  member: '${{ inputs.name }}'
  id: '${{ steps.add.id }}'
  host: '${{ inputs.to }}'
  voters: '${{ steps.after.voters }}'
  margin: '${{ steps.after.margin }}'
  revision: '${{ steps.after.revision }}'
