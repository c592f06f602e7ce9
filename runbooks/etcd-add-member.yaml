# yaml-language-server: $schema=../docs/runbook.schema.json
runbook: 1
name: etcd-add-member
title: Add one member on an empty host
situation: More members, or fewer
description: |
  The new member starts without data, as a learner. A learner has no vote, so it does not affect the quorum. The run
  promotes it once it is healthy and in sync. Until then, the run can be rolled back. The new member gets its list of
  peers from etcd, not from the inventory. etcd 3.5.30, 3.6.11, 3.7 and later can add a member while another is down, if
  enough others are healthy. Older versions cannot. To add several members, use etcd-expand, which also shows how many
  failures each size tolerates. To replace a member, use etcd-replace-member.
inputs:
  cluster: { type: cluster, description: The cluster to add to }
  name: { type: string, pattern: '[A-Za-z0-9]([A-Za-z0-9._-]*[A-Za-z0-9])?', description: Name of the new member }
  to: { type: host, description: "The host for the new member, one of the cluster's spares" }
  peerUrls: { type: list, default: [], description: "Its peer URLs. Default: the host's address, the others' scheme" }
  backup: { type: boolean, default: true, description: Take a verified backup first }
  stable: { type: duration, default: 10s, description: How long the cluster must stay healthy with the new member }
  maxLag: { type: integer, default: 100, min: 1, description: How many log entries a promoted learner may lag }
  patience: { type: duration, default: 2m, min: 1s, description: How long a learner may take to start or may stall }
with:
  member: ${{ inputs.name }}
  host: ${{ inputs.to }}
  from: ${{ vars.model.host }}
  id: ${{ steps.add.id }}

checks:
  - id: before
    uses: etcd.inspect
    allowProblems: true
  - name: the cluster can take a member
    assert:
      - that: steps.before.clusterId != "" && steps.before.leader != ""
        else: "The members of ${{ inputs.cluster }} do not agree on a leader: ${{ steps.before.problems.join(' ') }}"
      - that: steps.before.members.all(m, m.name != inputs.name)
        else: ${{ inputs.cluster }} already has a member named ${{ inputs.name }}. Choose another name.
      # The run reuses a member that an interrupted run added for this host, if it never started.
      - that: steps.before.members.all(m, m.peerHost != inputs.to || !m.started)
        else: ${{ inputs.to }} already runs a member of ${{ inputs.cluster }}. Choose another host.
      - that: steps.before.alarms.size() == 0
        else: "Clear the alarms first: ${{ steps.before.alarms.join(', ') }}."
  - set:
      down: ${{ steps.before.members.filter(m, !m.healthy && m.peerHost != inputs.to) }}
  - id: beside # Recent versions of etcd can add a member while another is down, if enough others are healthy.
    name: check whether a member can be added while others are down
    if: vars.down.size() > 0
    uses: etcd.member.plan
    with:
      change: expand
      hosts: ${{ [inputs.to] }}
      names: ${{ [inputs.name] }}
      even: true
    else: ${{ inputs.cluster }} cannot take a member while others are down
  - set:
      model: ${{ steps.before.members.filter(m, m.healthy)[0] }}
  - id: destination
    uses: etcd.destination.check
    with:
      member: ${{ vars.model.name }}
      joining: true
      matching: true
      without: ${{ vars.down.map(m, m.host) }}
    else: No member can run on ${{ inputs.to }}

steps:
  - phase: Start ${{ inputs.name }} as a learner
  - if: inputs.backup
    uses: etcd.backup
    with: { onSpare: true, orOnMember: true }
  - if: has(steps.destination.otherVersion) && steps.destination.otherVersion
    call: etcd.match-version
  - id: add
    name: '${{ inputs.name }}: add it as a learner'
    uses: etcd.member.add
    with:
      peerUrls: ${{ inputs.peerUrls }}
    undo:
      - name: '${{ inputs.name }}: remove it again'
        uses: etcd.member.withdraw
  - id: configuration
    uses: etcd.config.write
    with:
      from: ${{ vars.model.host }}
      initialCluster: ${{ steps.add.initialCluster }}
      state: existing
    undo:
      - { uses: etcd.config.restore, skippable: true }
  - id: allow # The host may still be fenced from the removal of an earlier member.
    uses: service.enable
    undo:
      - { uses: service.disable, skippable: true }
  - id: start
    name: '${{ inputs.name }}: start etcd on ${{ inputs.to }}'
    uses: service.join
    undo: # The learner stops by itself once it is no member. The other steps can be skipped if the host has failed.
      - name: '${{ inputs.name }}: remove it again'
        uses: etcd.member.withdraw
      - { uses: service.stop, skippable: true }
      - { uses: dir.setAside, skippable: true }

  - phase: Let it vote
  - id: promote # This waits until the learner is in sync. It has no vote, so its failure does not affect the quorum.
    uses: etcd.member.promote
    with:
      id: ${{ steps.add.id }}
      maxLag: ${{ inputs.maxLag }}
      patienceMs: ${{ inputs.patience }}
    noReturn: ${{ inputs.name }} now votes. To remove it, use etcd-remove-member.
  - uses: inventory.add
  - name: ${{ inputs.name }} is healthy on ${{ inputs.to }}, and all stay so
    gate: etcd.inspect
    with:
      maxLag: ${{ inputs.maxLag }}
      hash: false
    until: >- # Members that were down before the run may still be down.
      (gate.healthy || vars.down.size() > 0 && gate.members.all(m, m.healthy || vars.down.exists(d, d.id == m.id))) &&
      gate.clusterId == steps.before.clusterId && gate.learners == 0 && gate.byName[inputs.name].healthy &&
      gate.byName[inputs.name].id == steps.add.id && gate.byName[inputs.name].peerHost == inputs.to
    stable: ${{ inputs.stable }}
    every: 200ms
    timeout: 10m
  - id: after # Members that differed before still do. A person has accepted that the new one copies the leader's data.
    name: all members hold the same data
    gate: etcd.inspect
    with:
      maxLag: ${{ inputs.maxLag }}
    until: >-
      gate.healthy && gate.agree && gate.comparable && gate.alarms.size() == 0 && gate.problems.size() == 0 ||
      vars.down.size() > 0 && gate.agree && gate.alarms.size() == 0 && gate.byName[inputs.name].healthy ||
      steps.before.comparable && !steps.before.agree && gate.byName[inputs.name].healthy
    every: 500ms
    timeout: 2m
  - call: etcd-after-change

outputs:
  member: ${{ inputs.name }}
  id: ${{ steps.add.id }}
  host: ${{ inputs.to }}
  voters: ${{ steps.after.voters }}
  margin: ${{ steps.after.margin }}
  revision: ${{ steps.after.revision }}
