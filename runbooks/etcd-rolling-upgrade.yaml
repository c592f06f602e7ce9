# yaml-language-server: $schema=../docs/runbook.schema.json
runbook: 1
name: etcd-rolling-upgrade
title: Change the etcd version, one member at a time, leader last
situation: You need a different etcd version
listed: first
description: |
  The run moves the cluster to the next minor version, or to a higher or lower patch release of the same minor version.
  It first takes a backup, copies the new binaries to every host, verifies their digests and checks that the new version
  accepts the current configuration. The old binaries stay on the hosts, so the run can be rolled back as long as at
  least one member is running the old minor version. Once the last member is upgraded, the cluster version is raised and
  you can only go back with etcd-downgrade. The run therefore asks for approval before that step. After a minor version
  upgrade, it takes another backup. A single-member cluster is unavailable during the upgrade, so the run asks for
  approval first.
inputs:
  cluster: { type: cluster, description: The cluster to upgrade }
  version: { type: string, pattern: '3\.[0-9]+\.[0-9]+', description: 'The full version to install, such as 3.6.16' }
  soak: { type: duration, default: 10s, description: How long each member must stay healthy before moving on }
  maxLag: { type: integer, default: 100, min: 1, description: 'Maximum lag of a healthy member, in log entries' }
  ask:
    type: boolean
    default: true
    description: Wait for approval before upgrading the last member to a new minor version, which prevents a rollback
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
    name: check the upgrade to ${{ inputs.version }}
    uses: etcd.upgrade.check
    else: ${{ inputs.cluster }} cannot be upgraded from ${{ steps.before.version }} to ${{ inputs.version }}
  - { id: patroni, uses: patroni.inspect }

steps:
  - phase: Stage the new binaries on every host
    onFailure: fail
  - id: consent
    name: upgrade ${{ inputs.cluster }}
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
        - {
            if: steps.plan.kind == "minor",
            kind: undo,
            text: Only etcd-downgrade can undo this once all members run it.,
          }
  - id: staged
    call: etcd.stage-version
  - id: renew # etcd 3.6 and 3.7 panic on some entries that are newer than the last raft snapshot.
    if: steps.plan.oldLogs.size() > 0
    uses: etcd.log.renew
    onFailure: pause
  - id: ready
    name: check that etcd ${{ inputs.version }} accepts the configuration on every host
    uses: etcd.upgrade.check
    with: { again: true }
  - name: ${{ inputs.version }} can run on every host
    assert:
      - that: steps.ready.oldLogs.size() == 0
        else: >-
          The raft log of ${{ steps.ready.oldLogs.join(', ') }} still starts with entries that etcd
          ${{ inputs.version }} cannot read. No member was changed.
      - that: steps.ready.staged && steps.ready.problems.size() == 0
        else: >-
          etcd ${{ inputs.version }} cannot run on every host: ${{ steps.ready.problems.join(' ') }}
          No member was changed.

  - phase: Upgrade one member at a time
  - id: members
    forEach: steps.plan.order
    as: member
    steps:
      - id: last # Upgrading the last member raises the cluster version, so let an operator check the others first.
        if: >-
          steps.before.voters > 1 && steps.plan.kind == "minor" &&
          member.name == steps.plan.order[steps.plan.order.size() - 1].name
        name: upgrade the last member
        approve:
          inAdvance: '!inputs.ask'
          consequences:
            - kind: problem
              text: ${{ member.name }} is the last member of ${{ inputs.cluster }} still running ${{ member.version }}.
            - { kind: change, text: 'upgrade it to ${{ inputs.version }}.' }
            - kind: undo
              text: >-
                etcd's cluster version will then be ${{ steps.ready.clusterVersion }}, and only etcd-downgrade
                can undo that.
            - kind: note
              brief: returning to the old version
              text: To return the other members to ${{ member.version }} now, reject this request and choose rollback.
      - call: etcd.hand-over
      - call: etcd.stop
        with:
          was: ${{ member.version }}
      - id: switch
        uses: etcd.binary.switch
        undo: etcd.binary.restore
      # The old binary cannot start once the cluster version has been raised. The version cannot be raised while this
      # member is stopped, so the check after the stop is the one that counts. In a single-member cluster, nothing
      # reports the version while the member is down. In that case, the old binary reads the version from the data.
      - id: start
        name: '${{ member.name }}: start etcd ${{ inputs.version }} on ${{ member.host }}'
        uses: service.start
        undo:
          - id: unmoved
            name: check that ${{ inputs.cluster }} is still at version ${{ steps.before.clusterVersion }}
            uses: etcd.inspect
            with: { hash: false }
          - assert:
              - that: steps.unmoved.clusterVersion != "" || steps.before.voters == 1
                else: >-
                  No member reports the cluster version of ${{ inputs.cluster }}, so etcd ${{ member.version }} might
                  fail to start.
              - that: steps.unmoved.clusterVersion in ["", steps.before.clusterVersion]
                else: >-
                  ${{ inputs.cluster }} is already at version ${{ steps.unmoved.clusterVersion }}, so etcd
                  ${{ member.version }} cannot start. Finish the upgrade, then use etcd-downgrade if necessary.
          - uses: service.stop
            with:
              alone: ${{ steps.before.voters == 1 }}
          - id: stillUnmoved
            name: check that ${{ inputs.cluster }} is still at version ${{ steps.before.clusterVersion }}
            uses: etcd.inspect
            with: { hash: false }
          - assert:
              - that: >-
                  steps.before.voters == 1 || steps.stillUnmoved.clusterVersion != "" &&
                  steps.stillUnmoved.clusterVersion == steps.before.clusterVersion
                else: >-
                  ${{ inputs.cluster }} moved to version ${{ steps.stillUnmoved.clusterVersion }} just before
                  ${{ member.name }} stopped, so etcd ${{ member.version }} cannot start. Start etcd
                  ${{ inputs.version }} on ${{ member.host }} manually.
      - id: restart # After a power failure, the host has booted and started etcd before the run made its changes.
        if: has(steps.start.wasRunning) && steps.start.wasRunning
        name: '${{ member.name }}: restart etcd, which was already running'
        uses: service.restart
        with:
          alone: ${{ steps.before.voters == 1 }}
      - call: etcd.healthy-again
        with:
          runs: ${{ inputs.version }}
      - call: etcd.in-step

  - phase: Verify the cluster version
  - id: risen
    if: steps.plan.kind == "minor"
    name: ${{ inputs.cluster }} is at version ${{ steps.ready.clusterVersion }}
    gate: etcd.inspect
    with: { hash: false }
    until: gate.clusterVersion == steps.ready.clusterVersion && gate.storageVersion == steps.ready.storageVersion
    every: 200ms
    noReturn: >-
      ${{ inputs.cluster }} is now at version ${{ steps.ready.clusterVersion }}, so older binaries cannot start.
      To go back, use etcd-downgrade.
    else: >-
      Every member is running ${{ inputs.version }}, but the cluster version or storage version did not reach
      ${{ steps.ready.clusterVersion }}
  - id: after
    call: etcd.same-data
    with: { oneVersion: true, recent: true }
  - id: afterwards # The first backup was taken with the old version.
    if: steps.plan.kind == "minor"
    uses: etcd.backup
    with: { onSpare: true }
  - id: database
    call: etcd.patroni-outcome
    with: { before: '${{ steps.patroni.states }}' }

outputs:
  summary: >-
    ${{ inputs.cluster }} runs etcd ${{ steps.after.version }}. All members are healthy and have the same data.
  highlights: [patroni]
  from: ${{ steps.before.version }}
  to: ${{ steps.after.version }}
  clusterVersion: ${{ steps.after.clusterVersion }}
  storageVersion: ${{ steps.after.storageVersion }}
  warnings: ${{ steps.ready.warnings }}
  agree: ${{ steps.after.agree }}
  backup: ${{ steps.staged.path }}
  backupHost: ${{ steps.staged.host }}
  patroni: ${{ steps.database.lines }}
