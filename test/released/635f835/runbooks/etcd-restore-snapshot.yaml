# yaml-language-server: $schema=../docs/runbook.schema.json
runbook: 1
name: etcd-restore-snapshot
title: Restore a cluster without quorum from a snapshot
description: |
  Use this for a cluster that has lost its quorum for good. The run stops every old member that it can reach,
  keeps it from starting, and sets its data aside without deleting it. Then it restores all members from the
  same snapshot. The cluster gets a new ID, so that no old member can join it. The run raises the revision
  above all revisions that clients can have seen, so that the revision never goes backwards for them. All
  writes after the snapshot are lost. The run shows how many before it changes anything. Afterwards, restart
  all clients that watch the cluster, such as kube-apiserver and controllers.

quorum: lost

inputs:
  cluster:
    type: cluster
    description: The cluster to restore
  snapshotHost:
    type: string
    default: ''
    description: 'The host that has the snapshot. Default: the host of the newest sound backup'
  snapshotPath:
    type: string
    default: ''
    description: 'Path of the snapshot on that host. A file that ends with .age is decrypted. Default: the newest sound backup'
  acknowledgeUnreachable:
    type: list
    default: []
    description: Hosts that cannot be reached. By naming them, you confirm that etcd never starts there again with its old data
  bump:
    type: integer
    default: 1000000000
    min: 0
    description: The least number to raise the revision by. The run uses a higher one if more may have been written since the snapshot. 0 keeps the revision
  keys:
    type: integer
    default: -1
    description: The number of keys in the snapshot, if you know it better than its manifest. -1 if you do not
  approved:
    type: boolean
    default: false
    description: The loss of data was already approved, such as in etcd-recover
  stable:
    type: duration
    default: 10s
    description: How long the restored members must stay healthy

cluster: ${{ inputs.cluster }}

steps:
  # A problem found here ends the run, because nothing was changed yet.
  - id: survey
    uses: recover.survey
    with: { cluster: '${{ inputs.cluster }}', verify: '${{ inputs.snapshotPath == "" ? 1 : 0 }}' }
    onFailure: fail

  - name: the quorum is lost
    onFailure: fail
    assert:
      - that: steps.survey.lost
        else: '${{ inputs.cluster }} has not lost its quorum: ${{ steps.survey.why }} Use a runbook for a working cluster, such as etcd-replace-member.'
      - that: inputs.snapshotPath == "" && inputs.snapshotHost == "" || inputs.snapshotPath != "" && inputs.snapshotHost != ""
        else: 'Set both snapshotHost and snapshotPath, or neither.'
      - that: inputs.snapshotPath != "" || steps.survey.newestBackup.path != ""
        else: "No sound backup of ${{ inputs.cluster }} was found. Name a snapshot with snapshotHost and snapshotPath, or use etcd-restore-survivor. ${{ steps.survey.unknown.join(' ') }}"

  - id: plan
    uses: recover.plan
    with: { cluster: '${{ inputs.cluster }}', acknowledgeUnreachable: '${{ inputs.acknowledgeUnreachable }}' }
    onFailure: fail

  - name: there is a host for a member
    onFailure: fail
    assert:
      - that: steps.plan.seats.size() > 0
        else: 'No host of ${{ inputs.cluster }} can be reached.'
      - that: steps.survey.owner != ""
        else: 'No data directory of ${{ inputs.cluster }} is left to show its owner. Set etcd.owner (USER:GROUP) in the inventory. Nothing was changed.'

  - name: choose the snapshot
    set:
      host: '${{ inputs.snapshotPath == "" ? steps.survey.newestBackup.host : inputs.snapshotHost }}'
      path: '${{ inputs.snapshotPath == "" ? steps.survey.newestBackup.path : inputs.snapshotPath }}'
      first: '${{ steps.plan.hosts[0] }}'

  # The copies go to work directories, so the cluster's own data stays unchanged.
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
        sha256: '${{ steps.sent.sha256 }}',
      }
    onFailure: rollback

  - name: the snapshot is whole, of this cluster, and of a version that ${{ vars.first }} can run
    onFailure: rollback
    assert:
      - that: steps.snapshot.ok
        else: 'This snapshot cannot be used: ${{ steps.snapshot.why }} Choose another. Nothing was changed.'

  # The copies are the same, but each host may have another version of etcd.
  - id: others
    forEach: steps.plan.hosts.filter(h, h != vars.first)
    as: host
    maxParallel: 10
    onFailure: rollback
    steps:
      - id: seen
        name: '${{ host }}: check that its etcd can run the snapshot'
        uses: snapshot.fits
        with:
          {
            cluster: '${{ inputs.cluster }}',
            host: '${{ host }}',
            storageVersion: '${{ steps.snapshot.storageVersion }}',
          }
        onFailure: rollback
      - name: '${{ host }} can run on it'
        onFailure: rollback
        assert:
          - that: steps.seen.ok
            else: 'This snapshot cannot be used: ${{ steps.seen.why }} Choose another. Nothing was changed.'

  # Clients remember revisions, so the restored cluster must start above every revision that they can have
  # seen.
  - name: confirm what will be lost
    set:
      known: '${{ steps.survey.knownRevision > steps.survey.knownIndex ? steps.survey.knownRevision : steps.survey.knownIndex }}'
      behind: '${{ steps.survey.knownRevision > steps.snapshot.revision ? steps.survey.knownRevision - steps.snapshot.revision : 0 }}'
      own: '${{ steps.survey.backups.filter(b, b.sha256 == steps.sent.sha256) }}'

  - name: note when it was taken, how many keys it has and how far to raise the revision
    set:
      takenAt: '${{ vars.own.size() > 0 ? vars.own[0].takenAt : "a time that nothing tells" }}'
      keys: '${{ inputs.keys >= 0 ? inputs.keys : vars.own.exists(b, b.keys >= 0) ? vars.own[0].keys : steps.snapshot.storageVersion != "" ? steps.snapshot.totalKey : -1 }}'
      # etcdutl counts one key too many if an earlier restore raised the revision, because that adds an entry
      # without a key (`unsafeBumpBucketsRevision` in etcdutl/snapshot/v3_snapshot.go, 3.6.16). The count in a
      # backup's manifest is exact.
      countedMore: '${{ inputs.keys < 0 && !vars.own.exists(b, b.keys >= 0) ? 1 : 0 }}'
      bumpBy: '${{ inputs.bump == 0 ? 0 : 2 * (vars.known - steps.snapshot.revision) > inputs.bump ? 2 * (vars.known - steps.snapshot.revision) : inputs.bump }}'

  - id: consent
    if: '!inputs.approved'
    steps:
      - name: accept the loss of writes after the snapshot
        approve:
          message: |
            **${{ inputs.cluster }}** will be restored from `${{ vars.host }}:${{ vars.path }}`, revision ${{ steps.snapshot.revision }}, taken at ${{ vars.takenAt }}.

            ${{ steps.survey.recommend == 'start' ? 'NOTHING NEEDS TO BE LOST. ' + steps.survey.because : '' }}

            **Later writes will be lost**: ${{ vars.behind }} revisions up to ${{ steps.survey.knownRevision }}, the highest revision found on any host.${{ steps.survey.unread.size() == 0 ? '' : ' The data of ' + steps.survey.unread.join(' and ') + ' cannot be read, so the loss may be greater.' }}${{ inputs.snapshotPath == '' && steps.survey.rejected.size() > 0 ? ' ' + steps.survey.rejected.join(' ') : '' }}

            Every old member will be stopped and fenced, and its data kept. The restored members will run on ${{ steps.plan.seats.map(s, s.member + ' on ' + s.host).join(', ') }}${{ steps.plan.left.size() == 0 ? '' : '; no host is left for ' + steps.plan.left.join(', ') }}.
            Hosts that you confirm are off: ${{ inputs.acknowledgeUnreachable.size() == 0 ? 'none' : inputs.acknowledgeUnreachable.join(', ') }}.

  # No old member may run once the new cluster starts. This includes members that still run without a quorum.
  # Each host restores the snapshot meanwhile, beside its data. If that fails, the restore below does it again.
  - id: ready
    name: fence every old member, and restore the snapshot beside its data
    parallel:
      - id: fence
        name: fence every old member
        forEach: steps.survey.hosts.filter(h, h.reachable && (h.member != "" || h.data == "there" || h.host in steps.plan.hosts))
        as: old
        maxParallel: 10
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
            name: '${{ old.host }}: prevent it from starting'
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
      - id: stage
        forEach: steps.plan.seats
        as: seat
        maxParallel: 10
        steps:
          - name: '${{ seat.host }}: restore the snapshot for ${{ seat.member }}'
            uses: etcd.restore.stage
            with:
              cluster: '${{ inputs.cluster }}'
              member: '${{ seat.member }}'
              host: '${{ seat.host }}'
              path: '${{ steps.sent.paths[seat.host] }}'
              initialCluster: '${{ steps.plan.initialCluster }}'
              revision: '${{ steps.snapshot.revision }}'
              bumpBy: '${{ vars.bumpBy }}'
            onFailure: continue

  - id: restore
    forEach: steps.plan.seats
    as: seat
    maxParallel: 10
    steps:
      - id: restored
        name: '${{ seat.host }}: put the restored data of ${{ seat.member }} in place'
        uses: etcd.restore
        with:
          cluster: '${{ inputs.cluster }}'
          member: '${{ seat.member }}'
          host: '${{ seat.host }}'
          path: '${{ steps.sent.paths[seat.host] }}'
          initialCluster: '${{ steps.plan.initialCluster }}'
          revision: '${{ steps.snapshot.revision }}'
          bumpBy: '${{ vars.bumpBy }}'
          owner: '${{ steps.survey.owner }}'
          acknowledgeUnreachable: '${{ inputs.acknowledgeUnreachable }}'
        undo:
          - name: '${{ seat.host }}: remove the restored data'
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
        name: '${{ seat.host }}: allow etcd to start'
        uses: service.enable
        with: { cluster: '${{ inputs.cluster }}', host: '${{ seat.host }}' }
        undo:
          - uses: service.disable
            with: { cluster: '${{ inputs.cluster }}', host: '${{ seat.host }}' }

  # The members start together, because none of them serves before a quorum runs.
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
    else: 'The restored members did not become healthy. The old data is kept on every host, and a rollback puts it back.'
    noReturn: '${{ inputs.cluster }} now serves as a new cluster, and going back would lose its new writes. The old data is kept.'

  - id: record
    forEach: steps.plan.seats.filter(s, s.moved)
    as: seat
    steps:
      - name: 'inventory: ${{ seat.from }} is gone'
        uses: inventory.remove
        with:
          cluster: '${{ inputs.cluster }}'
          member: '${{ seat.member }}'
          keepHost: false
          formerId: '${{ steps.survey.clusterId }}'
      - name: 'inventory: ${{ seat.member }} is on ${{ seat.host }}'
        uses: inventory.add
        with: { cluster: '${{ inputs.cluster }}', member: '${{ seat.member }}', host: '${{ seat.host }}' }

  - id: missing
    forEach: steps.plan.left
    as: member
    steps:
      - name: 'inventory: ${{ member }} is gone'
        uses: inventory.remove
        with:
          cluster: '${{ inputs.cluster }}'
          member: '${{ member }}'
          keepHost: false
          formerId: '${{ steps.survey.clusterId }}'

  # The count is taken at the first revision of the new cluster, because clients may already write.
  - id: counted
    name: count the keys that were restored
    uses: etcd.keys.count
    with:
      cluster: '${{ inputs.cluster }}'
      revision: '${{ steps.up.revision >= steps.snapshot.revision + vars.bumpBy ? steps.snapshot.revision + vars.bumpBy : steps.snapshot.revision }}'

  - name: the restored keys match the snapshot
    assert:
      - that: vars.keys < 0 || steps.counted.keys == vars.keys || steps.counted.keys == vars.keys - vars.countedMore
        else: 'The snapshot has ${{ vars.keys }} keys, but the restored cluster has ${{ steps.counted.keys }}.'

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
    name: update everything that depends on the membership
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
