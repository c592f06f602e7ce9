# yaml-language-server: $schema=../docs/runbook.schema.json
runbook: 1
name: etcd-rolling-upgrade
title: Change the etcd version of every member, one at a time, the leader last
situation: Another version
description: |
  The run moves the cluster to the next minor version, or to a higher or lower patch of the same one. It first takes a
  backup, copies the new programs to every host, compares their digests, and checks that the new version accepts the
  present settings. The old programs stay on the hosts, so the run can be rolled back while one member still runs the
  old minor version. Once the last member runs the new one, the version of the cluster rises, and the only way back is
  etcd-downgrade. The run therefore asks for approval before that step. After a change of the minor version, it takes
  another backup. A cluster of one member is down while that member changes, so the run asks first.
inputs:
  cluster: { type: cluster, description: The cluster to upgrade }
  version: { type: string, pattern: '3\.[0-9]+\.[0-9]+', description: 'The full version to install, such as 3.6.16' }
  soak: { type: duration, default: 10s, description: How long a member must stay healthy before the next one's turn }
  maxLag: { type: integer, default: 100, min: 1, description: How many log entries a healthy member may be behind }
  ask:
    type: boolean
    default: true
    description: Wait for approval before the last member changes its minor version, while a rollback is still possible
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
    uses: etcd.upgrade.check
    else: ${{ inputs.cluster }} cannot be upgraded from ${{ steps.before.version }} to ${{ inputs.version }}

steps:
  - phase: Install the version on every host
    onFailure: fail
  - if: steps.before.voters == 1
    call: etcd.ask-outage
    with:
      question: >-
        Change it to ${{ inputs.version }}
        now?${{ steps.plan.kind == 'minor' ? ' After that, only etcd-downgrade leads back.' : '' }}
  - id: staged
    call: etcd.stage-version
  - id: renew # etcd 3.6 and 3.7 panic on some entries that are newer than the last raft snapshot.
    if: steps.plan.oldLogs.size() > 0
    uses: etcd.log.renew
    onFailure: pause
  - id: ready
    name: check that etcd ${{ inputs.version }} accepts the settings on every host
    uses: etcd.upgrade.check
    with: { again: true }
  - name: ${{ inputs.version }} can run on every host
    assert:
      - that: steps.ready.oldLogs.size() == 0
        else: >-
          The log of ${{ steps.ready.oldLogs.join(', ') }} still begins with entries that etcd ${{ inputs.version }}
          cannot read. No member was changed.
      - that: steps.ready.staged && steps.ready.problems.size() == 0
        else: >-
          etcd ${{ inputs.version }} cannot run on every host: ${{ steps.ready.problems.join(' ') }}
          No member was changed.

  - phase: Change one member at a time
  - id: members
    forEach: steps.ready.order
    as: member
    steps:
      - id: last # The version of the cluster rises with the last member, so a person can check the others first.
        if: >-
          steps.before.voters > 1 && steps.ready.kind == "minor" &&
          member.name == steps.ready.order[steps.ready.order.size() - 1].name
        approve:
          inAdvance: '!inputs.ask'
          brief: |
            ${{ member.name }} is the last member of ${{ inputs.cluster }} on ${{ member.version }}.
            Proposed: upgrade it to ${{ inputs.version }}.
            No data is lost. After this, only etcd-downgrade leads back.
          message: >
            ${{ member.name }} is the last member of ${{ inputs.cluster }} that runs ${{ member.version }}.
            Upgrade it to ${{ inputs.version }}, too?


            After that, ${{ inputs.cluster }} is at version ${{ steps.ready.clusterVersion }}, and only etcd-downgrade
            leads back. To put the other members back to ${{ member.version }} now, reject this and choose rollback.
      - call: etcd.hand-over
      - call: etcd.stop
        with:
          was: ${{ member.version }}
      - id: switch
        uses: etcd.binary.switch
        undo: etcd.binary.restore
      # The old program does not start once the version of the cluster has risen. The version cannot rise while this
      # member is stopped, so the check after the stop decides. Nobody reports it while the only member is down, and
      # the old program then finds it in the data.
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
                  No member reports the version of ${{ inputs.cluster }}, so ${{ member.version }} might not start in
                  it.
              - that: steps.unmoved.clusterVersion in ["", steps.before.clusterVersion]
                else: >-
                  ${{ inputs.cluster }} is already at version ${{ steps.unmoved.clusterVersion }}, where
                  ${{ member.version }} does not start. Finish the upgrade, then use etcd-downgrade if you need to.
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
                  ${{ inputs.cluster }} went to version ${{ steps.stillUnmoved.clusterVersion }} just before
                  ${{ member.name }} stopped, and ${{ member.version }} does not start there. Start etcd
                  ${{ inputs.version }} on ${{ member.host }} by hand.
      - call: etcd.healthy-again
        with:
          runs: ${{ inputs.version }}
      - call: etcd.in-step

  - phase: See that the cluster has the version
  - id: risen
    if: steps.ready.kind == "minor"
    name: ${{ inputs.cluster }} keeps to version ${{ steps.ready.clusterVersion }}
    gate: etcd.inspect
    with: { hash: false }
    until: gate.clusterVersion == steps.ready.clusterVersion && gate.storageVersion == steps.ready.storageVersion
    every: 200ms
    noReturn: >-
      ${{ inputs.cluster }} is now at version ${{ steps.ready.clusterVersion }}, where older programs do not start.
      To go back, use etcd-downgrade.
    else: >-
      Every member runs ${{ inputs.version }}, but the cluster or its data did not reach version
      ${{ steps.ready.clusterVersion }}
  - id: after
    call: etcd.same-data
    with: { oneVersion: true, recent: true }
  - id: afterwards # The first backup belongs to the old version.
    if: steps.ready.kind == "minor"
    uses: etcd.backup
    with: { onSpare: true }

outputs:
  from: ${{ steps.before.version }}
  to: ${{ steps.after.version }}
  clusterVersion: ${{ steps.after.clusterVersion }}
  storageVersion: ${{ steps.after.storageVersion }}
  warnings: ${{ steps.ready.warnings }}
  agree: ${{ steps.after.agree }}
  backup: ${{ steps.staged.path }}
  backupHost: ${{ steps.staged.host }}
