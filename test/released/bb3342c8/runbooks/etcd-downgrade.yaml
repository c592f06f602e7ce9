# yaml-language-server: $schema=../docs/runbook.schema.json
runbook: 1
name: etcd-downgrade
title: Downgrade every member by one minor version, one at a time, the leader last
situation: Another version
description: |
  The run first tells etcd to convert its data for the lower version, while every member still runs the higher one. It
  replaces the first program only when the data of every member is ready. The whole run can be rolled back at any time:
  the programs of the higher version stay on the hosts and can start in a cluster of the lower version.
inputs:
  cluster: { type: cluster, description: The cluster to downgrade }
  version: { type: string, pattern: '3\.[0-9]+\.[0-9]+', description: 'The full version to install, such as 3.5.35' }
  soak: { type: duration, default: 10s, description: How long a member must stay healthy before the next one's turn }
  maxLag: { type: integer, default: 100, min: 1, description: How many log entries a healthy member may be behind }
with:
  member: ${{ member.name }}
  host: ${{ member.host }}
  alone: ${{ steps.before.voters == 1 }}
  id: ${{ member.id }}
  clusterId: ${{ steps.before.clusterId }}
  soak: ${{ inputs.soak }}
  maxLag: ${{ inputs.maxLag }}
  version: ${{ inputs.version }}

checks:
  - id: before
    call: etcd.can-stop
  - id: plan
    name: check the change to ${{ inputs.version }}
    uses: etcd.downgrade.check
    else: ${{ inputs.cluster }} cannot be downgraded from ${{ steps.before.newestVersion }} to ${{ inputs.version }}

steps:
  - phase: Install the version on every host
    onFailure: fail
  - if: steps.before.voters == 1
    call: etcd.ask-outage
    with:
      question: Change it to ${{ inputs.version }} now?
  - name: ask etcd whether it can be downgraded
    uses: etcd.downgrade
    with:
      action: validate
      version: ${{ inputs.version }}
  - id: staged
    call: etcd.stage-version
  - id: ready
    name: check that etcd ${{ inputs.version }} accepts the settings on every host
    uses: etcd.downgrade.check
  - name: ${{ inputs.version }} can run on every host
    assert:
      - that: steps.ready.staged && steps.ready.problems.size() == 0
        else: >-
          etcd ${{ inputs.version }} cannot run on every host: ${{ steps.ready.problems.join(' ') }}
          No member was changed.

  - phase: Convert the data
  - id: enable
    name: '${{ inputs.cluster }}: let the members go down to ${{ steps.ready.clusterVersion }}'
    uses: etcd.downgrade
    with:
      action: enable
      version: ${{ inputs.version }}
    undo:
      - uses: etcd.downgrade
        with: { action: cancel }
      - name: ${{ inputs.cluster }} keeps to version ${{ steps.before.clusterVersion }} again
        gate: etcd.inspect
        with: { hash: false }
        until: >-
          gate.downgradeTo == "" &&
          (gate.clusterVersion == steps.before.clusterVersion || steps.before.downgradeTo != "")
        every: 200ms
  # etcd accepts the request at once but converts its data seconds later, so the run checks every member.
  - name: every member has written its data for ${{ steps.ready.clusterVersion }}
    gate: etcd.inspect
    with: { hash: false }
    until: >-
      gate.healthy && gate.clusterVersion == steps.ready.clusterVersion &&
      gate.members.all(m, m.storageVersion == steps.ready.clusterVersion || m.version == inputs.version)
    stable: 2s
    every: 200ms

  - phase: Change one member at a time
  - id: members
    forEach: steps.ready.order
    as: member
    steps:
      - call: etcd.hand-over
      - call: etcd.stop
        with:
          was: ${{ member.version }}
      - id: switch
        uses: etcd.binary.switch
        undo: etcd.binary.restore
      - call: etcd.start
      - call: etcd.healthy-again
        with:
          runs: ${{ inputs.version }}
      - call: etcd.in-step

  - phase: See that the cluster has the version
  - name: ${{ inputs.cluster }} keeps to version ${{ steps.ready.clusterVersion }}, and the downgrade is over
    gate: etcd.inspect
    with: { hash: false }
    until: >-
      gate.clusterVersion == steps.ready.clusterVersion && gate.downgradeTo == "" &&
      gate.members.all(m, m.version == inputs.version)
    every: 200ms
  - id: after
    call: etcd.same-data
    with: { oneVersion: true }

outputs:
  from: ${{ steps.before.newestVersion }}
  to: ${{ steps.after.version }}
  clusterVersion: ${{ steps.after.clusterVersion }}
  storageVersion: ${{ steps.after.storageVersion }}
  agree: ${{ steps.after.agree }}
  backup: ${{ steps.staged.path }}
  backupHost: ${{ steps.staged.host }}
