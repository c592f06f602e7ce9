# yaml-language-server: $schema=../docs/runbook.schema.json
runbook: 1
name: etcd-downgrade
title: Downgrade by one minor version, one member at a time, leader last
situation: You need a different etcd version
description: |
  The run first tells etcd to convert its data to the format of the lower version, while all members are still running
  the higher one. No binary is replaced until every member has converted its data. The run can be rolled back at any
  point, because the newer binaries stay on the hosts and can start in a cluster that is at the lower version.
inputs:
  cluster: { type: cluster, description: The cluster to downgrade }
  version: { type: string, pattern: '3\.[0-9]+\.[0-9]+', description: 'The full version to install, such as 3.5.35' }
  soak: { type: duration, default: 10s, description: How long each member must stay healthy before moving on }
  maxLag: { type: integer, default: 100, min: 1, description: 'Maximum lag of a healthy member, in log entries' }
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
    name: check the downgrade to ${{ inputs.version }}
    uses: etcd.downgrade.check
    else: ${{ inputs.cluster }} cannot be downgraded from ${{ steps.before.newestVersion }} to ${{ inputs.version }}

steps:
  - phase: Stage the new binaries on every host
    onFailure: fail
  - id: consent
    name: downgrade ${{ inputs.cluster }}
    if: steps.before.voters == 1 || steps.plan.order.size() > 0
    approve:
      covers: { harm: '${{ steps.before.voters == 1 ? "outage" : "disruption" }}' }
      whenRequired: '${{ steps.before.voters == 1 ? "" : "disruption" }}'
      consequences:
        - { if: steps.before.voters == 1, kind: problem, text: '${{ inputs.cluster }} has only one member.' }
        - kind: change
          code: version-${{ inputs.version }} # The order follows the leader. A scheduled run must not ask about that again.
          text: >-
            etcd ${{ steps.before.version }} -> ${{ inputs.version }}, restarting
            ${{ steps.plan.order.map(m, m.name).join(', ') }} in turn.
        - if: steps.before.voters == 1
          kind: effect
          text: It will be unavailable while that member is stopped, usually for a few seconds.
  - name: validate the downgrade with etcd
    uses: etcd.downgrade
    with:
      action: validate
      version: ${{ inputs.version }}
  - id: staged
    call: etcd.stage-version
  - id: ready
    name: check that etcd ${{ inputs.version }} accepts the configuration on every host
    uses: etcd.downgrade.check
  - name: ${{ inputs.version }} can run on every host
    assert:
      - that: steps.ready.staged && steps.ready.problems.size() == 0
        else: >-
          etcd ${{ inputs.version }} cannot run on every host: ${{ steps.ready.problems.join(' ') }}
          No member was changed.

  - phase: Convert the data
  - id: enable
    name: '${{ inputs.cluster }}: enable the downgrade to ${{ steps.ready.clusterVersion }}'
    uses: etcd.downgrade
    with:
      action: enable
      version: ${{ inputs.version }}
    undo:
      - uses: etcd.downgrade
        with: { action: cancel }
      - name: ${{ inputs.cluster }} is back at version ${{ steps.before.clusterVersion }}
        gate: etcd.inspect
        with: { hash: false }
        until: >-
          gate.downgradeTo == "" &&
          (gate.clusterVersion == steps.before.clusterVersion || steps.before.downgradeTo != "")
        every: 200ms
  # etcd accepts the request immediately but converts its data a few seconds later, so check every member.
  - name: every member has converted its data to ${{ steps.ready.clusterVersion }}
    gate: etcd.inspect
    with: { hash: false }
    until: >-
      gate.healthy && gate.clusterVersion == steps.ready.clusterVersion &&
      gate.members.all(m, m.storageVersion == steps.ready.clusterVersion || m.version == inputs.version)
    stable: 2s
    every: 200ms

  - phase: Downgrade one member at a time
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

  - phase: Verify the cluster version
  - name: ${{ inputs.cluster }} has completed the downgrade to ${{ steps.ready.clusterVersion }}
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
  summary: >-
    ${{ inputs.cluster }} runs etcd ${{ steps.after.version }} instead of ${{ steps.before.newestVersion }}. All
    members are healthy and have the same data.
  from: ${{ steps.before.newestVersion }}
  to: ${{ steps.after.version }}
  clusterVersion: ${{ steps.after.clusterVersion }}
  storageVersion: ${{ steps.after.storageVersion }}
  agree: ${{ steps.after.agree }}
  backup: ${{ steps.staged.path }}
  backupHost: ${{ steps.staged.host }}
