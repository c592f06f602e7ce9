# yaml-language-server: $schema=../docs/runbook.schema.json
runbook: 1
name: etcd-add-member
title: Add one member on an empty host
situation: You need more or fewer members
description: |
  The new member starts as a learner with no data. Learners do not vote, so quorum is not affected. The run promotes the
  learner once it is healthy and in sync, and can be rolled back until then. The new member gets its peer list from
  etcd, not from the inventory. etcd 3.5.30, 3.6.11, 3.7 and later can add a member while another is down, provided that
  enough members are healthy. Older versions cannot. To add several members, use etcd-expand, which also shows the
  failure tolerance at each size. To replace a member, use etcd-replace-member.
inputs:
  cluster: { type: cluster, description: The cluster to add the member to }
  name: { type: string, pattern: '[A-Za-z0-9]([A-Za-z0-9._-]*[A-Za-z0-9])?', description: Name of the new member }
  to: { type: host, description: The spare host for the new member }
  peerUrls: { type: list, default: [], description: "Peer URLs. Default: host address with the cluster's scheme" }
  backup: { type: boolean, default: true, description: Take a verified backup first }
  stable: { type: duration, default: 10s, description: How long the cluster must stay healthy with the new member }
  maxLag: { type: integer, default: 100, min: 1, description: 'Maximum learner lag at promotion, in log entries' }
  patience: { type: duration, default: 2m, min: 1s, description: Timeout for a learner to start or make progress }
with:
  member: ${{ inputs.name }}
  host: ${{ inputs.to }}
  from: ${{ vars.model.host }}
  id: ${{ steps.add.id }}

checks:
  - id: before
    uses: etcd.inspect
    allowProblems: true
  - name: the cluster can accept a new member
    assert:
      - that: steps.before.clusterId != "" && steps.before.leader != ""
        else: "The members of ${{ inputs.cluster }} do not agree on a leader: ${{ steps.before.problems.join(' ') }}"
      - that: steps.before.members.all(m, m.name != inputs.name)
        else: ${{ inputs.cluster }} already has a member named ${{ inputs.name }}. Choose another name.
      # If an interrupted run added a member for this host but never started that member, the member is reused.
      - that: steps.before.members.all(m, m.peerHost != inputs.to || !m.started)
        else: ${{ inputs.to }} already runs a member of ${{ inputs.cluster }}. Choose another host.
      - that: steps.before.alarms.size() == 0
        else: "Clear the alarms first: ${{ steps.before.alarms.join(', ') }}."
  - set:
      down: ${{ steps.before.members.filter(m, !m.healthy && m.peerHost != inputs.to) }}
  - id: beside # Recent etcd versions can add a member while another is down, if enough members are healthy.
    name: check whether a member can be added while others are down
    if: vars.down.size() > 0
    uses: etcd.member.plan
    with:
      change: expand
      hosts: ${{ [inputs.to] }}
      names: ${{ [inputs.name] }}
      even: true
    else: Cannot add a member to ${{ inputs.cluster }} while other members are down
  - set:
      model: ${{ steps.before.members.filter(m, m.healthy)[0] }}
  - id: destination
    uses: etcd.destination.check
    with:
      member: ${{ vars.model.name }}
      joining: true
      matching: true
      without: ${{ vars.down.map(m, m.host) }}
    else: Cannot run a member on ${{ inputs.to }}

steps:
  - phase: Start ${{ inputs.name }} as a learner
  - if: inputs.backup
    uses: etcd.backup
    with: { onSpare: true, orOnMember: true }
  - if: steps.destination.otherVersion
    call: etcd.match-version
  - id: add
    name: '${{ inputs.name }}: add as a learner'
    uses: etcd.member.add
    with:
      peerUrls: ${{ inputs.peerUrls }}
    undo:
      - name: '${{ inputs.name }}: remove the learner'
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
    undo: # From now on, a reboot also starts etcd. These steps can be skipped if the host has failed.
      - { uses: service.stop, skippable: true }
      - { uses: dir.setAside, skippable: true }
      - { uses: service.disable, skippable: true }
  - id: start
    name: '${{ inputs.name }}: start etcd on ${{ inputs.to }}'
    uses: service.join
    undo: # A removed learner exits by itself.
      - name: '${{ inputs.name }}: remove the learner'
        uses: etcd.member.withdraw

  - phase: Promote the learner
  - id: promote # Waits until the learner is in sync. A learner failure does not affect quorum.
    uses: etcd.member.promote
    with:
      id: ${{ steps.add.id }}
      maxLag: ${{ inputs.maxLag }}
      patienceMs: ${{ inputs.patience }}
    noReturn: ${{ inputs.name }} is now a voting member. To remove it, use etcd-remove-member.
  - uses: inventory.add
  - name: ${{ inputs.name }} is healthy on ${{ inputs.to }} and the cluster is stable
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
  - id: after # Earlier data mismatches remain. An approver has accepted that the new member copies the leader's data.
    name: all members have the same data
    gate: etcd.inspect
    with:
      maxLag: ${{ inputs.maxLag }}
    until: >-
      gate.healthy && gate.agree && gate.comparable && gate.alarms.size() == 0 && gate.problems.size() == 0 ||
      vars.down.size() > 0 && gate.agree && gate.alarms.size() == 0 && gate.byName[inputs.name].healthy ||
      steps.before.comparable && !steps.before.agree && gate.byName[inputs.name].healthy
    every: 500ms
    timeout: 2m
    else: Could not confirm that all members are healthy and have the same data. Run etcd-inspect, then retry
  - call: etcd-after-change

outputs:
  summary: >-
    ${{ inputs.name }} on ${{ inputs.to }} is a voting member of ${{ inputs.cluster }}, which has ${{
    countOf(steps.after.voters, "voting member") }} and tolerates ${{ countOf(steps.after.margin, "failure") }}.
  member: ${{ inputs.name }}
  id: ${{ steps.add.id }}
  host: ${{ inputs.to }}
  voters: ${{ steps.after.voters }}
  margin: ${{ steps.after.margin }}
  revision: ${{ steps.after.revision }}
