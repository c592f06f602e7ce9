# yaml-language-server: $schema=../docs/runbook.schema.json
runbook: 1
name: etcd-add-member
title: Add one member on an empty host
description: |
  The new member starts without data, as a learner that does not vote and so costs the quorum nothing; it is
  promoted once it is alive and in sync. What it is started with comes from etcd's own answer, not from the
  inventory. Until it votes all of it can be taken back. For several use etcd-expand, which also says what
  margin each size has; to have one in the place of another, etcd-replace-member.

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
    description: The host it runs on, one of the cluster's spares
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
    description: How many entries the new member may be behind when it is promoted
  patience:
    type: duration
    default: 2m
    min: 1s
    description: How long the new member may take to start, and how long it may make no headway while it catches up

cluster: ${{ inputs.cluster }}

steps:
  # Look first. What is wrong here ends the run at once: nothing was changed, so there is nothing to wait for.
  - id: before
    name: look at every member
    uses: etcd.inspect
    with: { cluster: '${{ inputs.cluster }}' }
    onFailure: fail

  # A member that an interrupted run added for this host and that never started is taken as our own.
  - name: the cluster can take a member
    onFailure: fail
    assert:
      - that: steps.before.clusterId != "" && steps.before.leader != ""
        else: "the members of ${{ inputs.cluster }} agree on no leader: ${{ steps.before.problems.join(' ') }}"
      - that: steps.before.members.all(m, m.name != inputs.name)
        else: '${{ inputs.cluster }} has a member ${{ inputs.name }} already: give the new one another name.'
      - that: steps.before.members.all(m, m.peerHost != inputs.to || m.name.startsWith('(not started'))
        else: '${{ inputs.to }} runs another member of ${{ inputs.cluster }} already.'
      - that: steps.before.members.all(m, m.healthy || m.peerHost == inputs.to && m.name.startsWith('(not started'))
        else: "not all members are well, and etcd adds nobody then: ${{ steps.before.members.filter(m, !m.healthy).map(m, m.why).join('; ') }}. Bring them back, or remove them first."
      - that: steps.before.alarms.size() == 0
        else: "an alarm is raised, see to it first: ${{ steps.before.alarms.join(', ') }}."
      - that: steps.before.agree || !steps.before.comparable
        else: 'the members of ${{ inputs.cluster }} hold different data. A new one would take over what the leader holds: find out first who is right.'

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
      }
    onFailure: fail

  - name: '${{ inputs.to }} can take a member'
    onFailure: fail
    assert:
      - that: steps.destination.problems.size() == 0
        else: "no member can join on ${{ inputs.to }}: ${{ steps.destination.problems.join(' ') }}"

  - name: take a verified snapshot
    if: inputs.backup
    uses: etcd.backup
    with: { cluster: '${{ inputs.cluster }}' }

  - id: add
    name: '${{ inputs.name }}: add it as a learner'
    uses: etcd.member.add
    with: { cluster: '${{ inputs.cluster }}', member: '${{ inputs.name }}', host: '${{ inputs.to }}' }
    undo:
      - name: '${{ inputs.name }}: take it back'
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

  # The host may have been fenced when it lost an earlier member.
  - id: allow
    name: '${{ inputs.to }}: let etcd be started'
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
    # Without its entry the learner ends by itself: what is left to do on a host that has died can be passed over.
    undo:
      - name: '${{ inputs.name }}: take it back'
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

  # Waits until it is in sync. Until then it is a learner: whatever becomes of it, the quorum does not feel it.
  - id: promote
    uses: etcd.member.promote
    with:
      cluster: '${{ inputs.cluster }}'
      member: '${{ inputs.name }}'
      id: '${{ steps.add.id }}'
      maxLag: '${{ inputs.maxLag }}'
      patienceMs: '${{ inputs.patience }}'
    noReturn: '${{ inputs.name }} votes. To be rid of it again, remove it (etcd-remove-member).'

  - name: 'inventory: ${{ inputs.name }} is on ${{ inputs.to }}'
    uses: inventory.add
    with: { cluster: '${{ inputs.cluster }}', member: '${{ inputs.name }}', host: '${{ inputs.to }}' }

  - name: '${{ inputs.name }} is healthy on ${{ inputs.to }}, and all stay so'
    gate: etcd.inspect
    with: { cluster: '${{ inputs.cluster }}', maxLag: '${{ inputs.maxLag }}', hash: false }
    until: >-
      gate.healthy && gate.clusterId == steps.before.clusterId && gate.learners == 0 &&
      gate.byName[inputs.name].id == steps.add.id && gate.byName[inputs.name].peerHost == inputs.to
    stable: ${{ inputs.stable }}
    every: 200ms
    timeout: 10m

  - id: after
    name: all members hold the same data
    gate: etcd.inspect
    with: { cluster: '${{ inputs.cluster }}', maxLag: '${{ inputs.maxLag }}' }
    until: gate.healthy && gate.agree && gate.comparable && gate.alarms.size() == 0 && gate.problems.size() == 0
    every: 500ms
    timeout: 2m

  - name: tell all that depends on the membership
    call: etcd-after-change
    with: { cluster: '${{ inputs.cluster }}' }

outputs:
  member: '${{ inputs.name }}'
  id: '${{ steps.add.id }}'
  host: '${{ inputs.to }}'
  voters: '${{ steps.after.voters }}'
  margin: '${{ steps.after.margin }}'
  revision: '${{ steps.after.revision }}'
