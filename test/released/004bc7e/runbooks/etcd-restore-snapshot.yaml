# yaml-language-server: $schema=../docs/runbook.schema.json
runbook: 1
name: etcd-restore-snapshot
title: Restore a cluster that has lost its quorum from a snapshot
description: |
  For a cluster whose quorum is lost for good. Every old member that can be reached is stopped, kept from being
  started and its data set aside, never deleted; then all members are restored from one and the same snapshot, with a
  token of this run's own, so that the cluster gets a new ID and nothing old can ever be taken for a part of it. The
  revision is raised by more than can have been written since the snapshot, so that nobody who watches sees time run
  backwards. What was written after the snapshot is lost: how much that is, is said before anything is done.
  Whatever watches the cluster (kube-apiserver, controllers) has to be restarted afterwards.

quorum: lost

inputs:
  cluster:
    type: cluster
    description: The cluster to restore
  snapshotHost:
    type: string
    default: ''
    description: The host the snapshot lies on; that of the newest sound backup unless said
  snapshotPath:
    type: string
    default: ''
    description: Its path there, decrypted on its way when it ends with .age; the newest sound backup unless said
  acknowledgeUnreachable:
    type: list
    default: []
    description: Hosts that cannot be reached, and on which you have made certain that etcd never starts again with its data
  bump:
    type: integer
    default: 1000000000
    min: 0
    description: By how much to raise the revision at least; more where more can have been written since; 0 leaves it
  keys:
    type: integer
    default: -1
    description: How many keys the snapshot has, where that is known better than by its manifest
  approved:
    type: boolean
    default: false
    description: What is lost was approved already, as by etcd-recover
  stable:
    type: duration
    default: 10s
    description: How long the restored members must stay healthy

cluster: ${{ inputs.cluster }}

steps:
  # Look first. What is wrong here ends the run at once: nothing was changed.
  - id: survey
    uses: recover.survey
    with: { cluster: '${{ inputs.cluster }}' }
    onFailure: fail

  - name: the quorum is lost
    onFailure: fail
    assert:
      - that: steps.survey.lost
        else: '${{ inputs.cluster }} has not lost its quorum: ${{ steps.survey.why }} Use a runbook for a cluster that works, such as etcd-replace-member.'
      - that: inputs.snapshotPath == "" && inputs.snapshotHost == "" || inputs.snapshotPath != "" && inputs.snapshotHost != ""
        else: 'a snapshot is named by its host and its path: give both, or neither.'
      - that: inputs.snapshotPath != "" || steps.survey.newestBackup.path != ""
        else: "no sound backup of ${{ inputs.cluster }} was found: name a snapshot by snapshotHost and snapshotPath, or see etcd-restore-survivor. ${{ steps.survey.unknown.join(' ') }}"

  - id: plan
    uses: recover.plan
    with: { cluster: '${{ inputs.cluster }}', acknowledgeUnreachable: '${{ inputs.acknowledgeUnreachable }}' }
    onFailure: fail

  - name: there is a host for a member
    onFailure: fail
    assert:
      - that: steps.plan.seats.size() > 0
        else: 'none of the hosts of ${{ inputs.cluster }} can be reached.'

  - name: choose the snapshot
    set:
      host: '${{ inputs.snapshotPath == "" ? steps.survey.newestBackup.host : inputs.snapshotHost }}'
      path: '${{ inputs.snapshotPath == "" ? steps.survey.newestBackup.path : inputs.snapshotPath }}'
      first: '${{ steps.plan.hosts[0] }}'

  # Copies in work directories: nothing of the cluster is touched yet.
  - id: sent
    name: send the snapshot to ${{ steps.plan.hosts.join(', ') }}
    uses: snapshot.distribute
    with:
      cluster: '${{ inputs.cluster }}'
      host: '${{ vars.host }}'
      path: '${{ vars.path }}'
      to: '${{ steps.plan.hosts }}'
    timeout: 4h
    onFailure: rollback
    undo:
      - uses: snapshot.discard
        with: { cluster: '${{ inputs.cluster }}', hosts: '${{ steps.plan.hosts }}' }

  - id: snapshot
    name: '${{ vars.first }}: verify the snapshot'
    uses: snapshot.verify
    with:
      {
        cluster: '${{ inputs.cluster }}',
        host: '${{ vars.first }}',
        path: '${{ steps.sent.paths[vars.first] }}',
      }
    onFailure: rollback

  - name: the snapshot is whole, of this cluster, and of a version that ${{ vars.first }} can run
    onFailure: rollback
    assert:
      - that: steps.snapshot.ok
        else: 'this snapshot is not restored, and nothing was changed: ${{ steps.snapshot.why }} Choose another.'

  - id: others
    forEach: steps.plan.hosts.filter(h, h != vars.first)
    as: host
    onFailure: rollback
    steps:
      - id: seen
        name: '${{ host }}: verify the snapshot'
        uses: snapshot.verify
        with: { cluster: '${{ inputs.cluster }}', host: '${{ host }}', path: '${{ steps.sent.paths[host] }}' }
        onFailure: rollback
      - name: '${{ host }} can run on it'
        onFailure: rollback
        assert:
          - that: steps.seen.ok
            else: 'this snapshot is not restored, and nothing was changed: ${{ steps.seen.why }} Choose another.'

  # Where clients count revisions, the restored ones must lie above all that can have been given out.
  - name: say what is lost
    set:
      known: '${{ steps.survey.knownRevision > steps.survey.knownIndex ? steps.survey.knownRevision : steps.survey.knownIndex }}'
      behind: '${{ steps.survey.knownRevision > steps.snapshot.revision ? steps.survey.knownRevision - steps.snapshot.revision : 0 }}'
      own: '${{ steps.survey.backups.filter(b, b.sha256 == steps.sent.sha256) }}'

  - name: note when it was taken, how many keys it has and how far to raise the revision
    set:
      takenAt: '${{ vars.own.size() > 0 ? vars.own[0].takenAt : "a time that nothing tells" }}'
      keys: '${{ inputs.keys >= 0 ? inputs.keys : steps.snapshot.storageVersion != "" ? steps.snapshot.totalKey : vars.own.size() > 0 ? vars.own[0].keys : -1 }}'
      bumpBy: '${{ inputs.bump == 0 ? 0 : 2 * (vars.known - steps.snapshot.revision) > inputs.bump ? 2 * (vars.known - steps.snapshot.revision) : inputs.bump }}'

  - id: consent
    if: '!inputs.approved'
    steps:
      - name: lose what was written after the snapshot
        approve:
          message: |
            **${{ inputs.cluster }}** is restored from `${{ vars.host }}:${{ vars.path }}`, revision ${{ steps.snapshot.revision }}, taken at ${{ vars.takenAt }}.

            ${{ steps.survey.recommend == 'start' ? 'NOTHING HAS TO BE LOST. ' + steps.survey.because : '' }}

            **What was written after it is lost**: ${{ vars.behind }} revisions up to the highest that was seen anywhere (${{ steps.survey.knownRevision }}).${{ steps.survey.unread.size() == 0 ? '' : ' What ' + steps.survey.unread.join(' and ') + ' had cannot be read: it may be more.' }}

            Every old member is stopped, fenced and its data set aside. Members come up on ${{ steps.plan.seats.map(s, s.member + ' on ' + s.host).join(', ') }}${{ steps.plan.left.size() == 0 ? '' : '; no host is left for ' + steps.plan.left.join(', ') }}.
            Hosts you answer for: ${{ inputs.acknowledgeUnreachable.size() == 0 ? 'none' : inputs.acknowledgeUnreachable.join(', ') }}.

  # Nobody of the old cluster may live, or live again, when the new one starts: also those of a minority.
  - id: fence
    name: fence every old member
    forEach: steps.survey.hosts.filter(h, h.reachable && (h.member != "" || h.data == "there" || h.host in steps.plan.hosts))
    as: old
    steps:
      - id: stop
        name: '${{ old.host }}: stop the old etcd'
        uses: service.stop
        with: { cluster: '${{ inputs.cluster }}', host: '${{ old.host }}' }
        undo:
          - name: '${{ old.host }}: start the old etcd again'
            if: old.service == "running"
            uses: service.start
            with:
              cluster: '${{ inputs.cluster }}'
              host: '${{ old.host }}'
              acknowledgeUnreachable: '${{ inputs.acknowledgeUnreachable }}'
      - id: disable
        name: '${{ old.host }}: keep it from being started'
        uses: service.disable
        with: { cluster: '${{ inputs.cluster }}', host: '${{ old.host }}' }
        undo:
          - uses: service.enable
            with: { cluster: '${{ inputs.cluster }}', host: '${{ old.host }}' }
      - id: data
        name: '${{ old.host }}: set the old data aside'
        if: old.data == "there"
        uses: dir.setAside
        with: { cluster: '${{ inputs.cluster }}', host: '${{ old.host }}' }
        undo:
          - uses: dir.restore
            with: { cluster: '${{ inputs.cluster }}', host: '${{ old.host }}' }

  - id: restore
    forEach: steps.plan.seats
    as: seat
    steps:
      - id: restored
        name: '${{ seat.host }}: restore the snapshot for ${{ seat.member }}'
        uses: etcd.restore
        with:
          cluster: '${{ inputs.cluster }}'
          member: '${{ seat.member }}'
          host: '${{ seat.host }}'
          path: '${{ steps.sent.paths[seat.host] }}'
          initialCluster: '${{ steps.plan.initialCluster }}'
          bumpBy: '${{ vars.bumpBy }}'
          owner: '${{ steps.survey.owner }}'
          acknowledgeUnreachable: '${{ inputs.acknowledgeUnreachable }}'
        undo:
          - name: '${{ seat.host }}: take the restored data out of its place'
            uses: dir.deactivate
            with: { cluster: '${{ inputs.cluster }}', host: '${{ seat.host }}' }
      - id: configuration
        name: '${{ seat.host }}: write the configuration'
        uses: etcd.config.write
        with:
          cluster: '${{ inputs.cluster }}'
          member: '${{ seat.member }}'
          from: '${{ seat.model }}'
          host: '${{ seat.host }}'
          initialCluster: '${{ steps.plan.initialCluster }}'
          token: '${{ steps.plan.token }}'
          state: existing
          settings: { force-new-cluster: '' }
        undo:
          - uses: etcd.config.restore
            with: { cluster: '${{ inputs.cluster }}', host: '${{ seat.host }}' }
      - id: allow
        name: '${{ seat.host }}: let etcd be started'
        uses: service.enable
        with: { cluster: '${{ inputs.cluster }}', host: '${{ seat.host }}' }
        undo:
          - uses: service.disable
            with: { cluster: '${{ inputs.cluster }}', host: '${{ seat.host }}' }

  # Together, because none of them serves before a quorum of them runs.
  - id: start
    name: start etcd on ${{ steps.plan.hosts.join(', ') }}
    uses: service.startTogether
    with: { cluster: '${{ inputs.cluster }}', hosts: '${{ steps.plan.hosts }}' }
    skippable: true
    undo:
      - forEach: steps.plan.hosts
        as: host
        steps:
          - uses: service.stop
            with: { cluster: '${{ inputs.cluster }}', host: '${{ host }}' }

  - id: up
    name: the restored members are healthy as a new cluster
    gate: etcd.inspect
    with: { cluster: '${{ inputs.cluster }}', at: '${{ steps.plan.at }}' }
    until: >-
      gate.clusterId != "" && gate.clusterId != steps.survey.clusterId && gate.leader != "" &&
      steps.plan.seats.all(s, gate.byName[s.member].healthy && gate.byName[s.member].host == s.host) &&
      gate.voters == steps.plan.seats.size() && gate.learners == 0 && gate.alarms.size() == 0 &&
      gate.agree && gate.comparable && gate.revision >= steps.snapshot.revision
    stable: ${{ inputs.stable }}
    every: 500ms
    timeout: 10m
    else: 'the restored members did not become healthy. The old data is set aside on every host; a rollback puts it back.'
    noReturn: '${{ inputs.cluster }} serves as a new cluster: going back would lose what it has taken since. The old data stays set aside.'

  - id: record
    forEach: steps.plan.seats.filter(s, s.moved)
    as: seat
    steps:
      - name: 'inventory: ${{ seat.from }} is gone'
        uses: inventory.remove
        with: { cluster: '${{ inputs.cluster }}', member: '${{ seat.member }}', keepHost: false }
      - name: 'inventory: ${{ seat.member }} is on ${{ seat.host }}'
        uses: inventory.add
        with: { cluster: '${{ inputs.cluster }}', member: '${{ seat.member }}', host: '${{ seat.host }}' }

  - id: missing
    forEach: steps.plan.left
    as: member
    steps:
      - name: 'inventory: ${{ member }} is gone'
        uses: inventory.remove
        with: { cluster: '${{ inputs.cluster }}', member: '${{ member }}', keepHost: false }

  # As of the first revision of the new cluster: clients may write already.
  - id: counted
    name: count the keys that were restored
    uses: etcd.keys.count
    with:
      cluster: '${{ inputs.cluster }}'
      revision: '${{ steps.up.revision >= steps.snapshot.revision + vars.bumpBy ? steps.snapshot.revision + vars.bumpBy : steps.snapshot.revision }}'

  - name: they are the snapshot's
    assert:
      - that: vars.keys < 0 || steps.counted.keys == vars.keys
        else: 'the snapshot holds ${{ vars.keys }} keys, and ${{ steps.counted.keys }} were restored.'

  - id: probe
    uses: etcd.probe.write
    with: { cluster: '${{ inputs.cluster }}' }

  - name: remove the copies of the snapshot
    uses: snapshot.discard
    with: { cluster: '${{ inputs.cluster }}', hosts: '${{ steps.plan.hosts }}' }

  - id: backup
    uses: etcd.backup
    with: { cluster: '${{ inputs.cluster }}' }

  - id: told
    name: tell all that depends on the membership
    call: etcd-after-change
    with: { cluster: '${{ inputs.cluster }}' }

  - id: after
    name: look at every member once more
    uses: etcd.inspect
    with: { cluster: '${{ inputs.cluster }}' }

outputs:
  snapshot: '${{ vars.host }}:${{ vars.path }}'
  snapshotRevision: '${{ steps.snapshot.revision }}'
  snapshotTakenAt: '${{ vars.takenAt }}'
  lostAfterRevision: '${{ steps.snapshot.revision }}'
  knownRevision: '${{ steps.survey.knownRevision }}'
  lostRevisions: '${{ vars.behind }}'
  clusterIdBefore: '${{ steps.survey.clusterId }}'
  clusterId: '${{ steps.after.clusterId }}'
  revision: '${{ steps.after.revision }}'
  hash: '${{ steps.after.hash }}'
  agree: '${{ steps.after.agree }}'
  members: '${{ steps.plan.seats.map(s, s.member + " on " + s.host) }}'
  left: '${{ steps.plan.left }}'
  backup: '${{ steps.backup.path }}'
  backupHost: '${{ steps.backup.host }}'
