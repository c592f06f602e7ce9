# yaml-language-server: $schema=../docs/runbook.schema.json
runbook: 1
name: etcd-restore-snapshot
title: Restore a cluster without quorum from a snapshot
situation: The quorum is lost
description: |
  Use this for a cluster that has lost its quorum for good. The run stops every old member that it can reach,
  keeps it from starting, and sets its data aside without deleting it. Then it restores all members from the
  same snapshot. The cluster gets a new ID, so that no old member can join it. The run raises the revision
  above all revisions that clients can have seen, so that the revision never goes backwards for them. All
  writes after the snapshot are lost. The run shows how many, or why nobody can know,
  before it changes anything. Afterwards, restart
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
      - that: steps.survey.lost || steps.survey.verdict == "no"
        else: 'It is unknown whether ${{ inputs.cluster }} has lost its quorum: ${{ steps.survey.why }} Nothing was changed.'
      - that: steps.survey.lost
        else: '${{ inputs.cluster }} has not lost its quorum: ${{ steps.survey.why }} ${{ steps.survey.instead }}'
      - that: inputs.snapshotPath == "" && inputs.snapshotHost == "" || inputs.snapshotPath != "" && inputs.snapshotHost != ""
        else: 'Set both snapshotHost and snapshotPath, or neither.'
      - that: inputs.snapshotPath != "" || steps.survey.newestBackup.path != ""
        else: "No sound backup of ${{ inputs.cluster }} was found. Name a snapshot with snapshotHost and snapshotPath, or use etcd-restore-survivor. ${{ steps.survey.unknown.join(' ') }}"

  - id: plan
    uses: recover.plan
    with:
      cluster: '${{ inputs.cluster }}'
      acknowledgeUnreachable: '${{ inputs.acknowledgeUnreachable }}'
      snapshotHost: '${{ inputs.snapshotPath == "" ? steps.survey.newestBackup.host : inputs.snapshotHost }}'
      snapshotPath: '${{ inputs.snapshotPath == "" ? steps.survey.newestBackup.path : inputs.snapshotPath }}'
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
      first: '${{ steps.plan.hosts.filter(h, !(h in steps.plan.newPrograms))[0] }}'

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
    forEach: steps.plan.hosts.filter(h, h != vars.first && !(h in steps.plan.newPrograms))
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
      unknown: >-
        ${{ vars.own.exists(b, has(b.clusterId) && b.clusterId != steps.survey.clusterId) ? "The backup belongs to another cluster ID than
        the data directories." : steps.survey.whyRevisionUnknown }}
      takenAt: '${{ vars.own.size() > 0 ? vars.own[0].takenAt : "a time that nothing tells" }}'
      keys: '${{ inputs.keys >= 0 ? inputs.keys : vars.own.exists(b, b.keys >= 0) ? vars.own[0].keys : steps.snapshot.storageVersion != "" ? steps.snapshot.totalKey : -1 }}'
      # etcdutl counts one key too many if an earlier restore raised the revision, because that adds an entry
      # without a key (`unsafeBumpBucketsRevision` in etcdutl/snapshot/v3_snapshot.go, 3.6.16). The count in a
      # backup's manifest is exact.
      countedMore: '${{ inputs.keys < 0 && !vars.own.exists(b, b.keys >= 0) ? 1 : 0 }}'
      bumpBy: '${{ inputs.bump == 0 ? 0 : 2 * (vars.known - steps.snapshot.revision) > inputs.bump ? 2 * (vars.known - steps.snapshot.revision) : inputs.bump }}'

  - id: loss
    name: say what will be lost
    set:
      lost: >-
        ${{ vars.unknown == "" ? string(vars.behind) + " revisions, up to " + string(steps.survey.knownRevision) + "." :
        "an unknown number of revisions" + (vars.behind > 0 ? ", at least " + string(vars.behind) + " revisions up to " +
        string(steps.survey.knownRevision) : "") + ". " + vars.unknown }}
      backup: ''
      backupHost: ''
      alarm: ''

  - id: consent
    if: '!inputs.approved'
    steps:
      - name: accept the loss of writes after the snapshot
        approve:
          message: |
            **${{ inputs.cluster }}** will be restored from `${{ vars.host }}:${{ vars.path }}`, revision ${{ steps.snapshot.revision }}, taken at ${{ vars.takenAt }}.

            ${{ steps.survey.recommend == 'start' ? 'NOTHING NEEDS TO BE LOST. ' + steps.survey.because + ' If you restore anyway:' : '' }}

            **Later writes will be lost**: ${{ vars.lost }} ${{ inputs.snapshotPath == '' ? steps.survey.rejected.join(' ') : '' }}

            Every old member will be stopped and fenced, and its data kept. The restored members will run on ${{ steps.plan.seats.map(s, s.member + ' on ' + s.host).join(', ') }}${{ steps.plan.left.size() == 0 ? '' : '; no host is left for ' + steps.plan.left.join(', ') }}.
            Hosts that you confirm are off: ${{ inputs.acknowledgeUnreachable.size() == 0 ? 'none' : inputs.acknowledgeUnreachable.join(', ') }}.

  - id: programs
    forEach: steps.plan.seats.filter(s, s.host in steps.plan.newPrograms)
    as: seat
    steps:
      - name: '${{ seat.host }}: switch to the version of ${{ seat.model }}'
        uses: etcd.binary.match
        with: { cluster: '${{ inputs.cluster }}', host: '${{ seat.host }}', from: '${{ seat.model }}' }
        undo:
          - uses: etcd.binary.restore
            with: { cluster: '${{ inputs.cluster }}', host: '${{ seat.host }}' }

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
    with: { cluster: '${{ inputs.cluster }}', at: '${{ steps.plan.at }}', tolerate: [NOSPACE] }
    until: >-
      gate.clusterId != "" && gate.clusterId != steps.survey.clusterId && gate.leader != "" &&
      steps.plan.seats.all(s, gate.byName[s.member].healthy && gate.byName[s.member].host == s.host) &&
      gate.voters == steps.plan.seats.size() && gate.learners == 0 && gate.alarms.all(a, a.startsWith("NOSPACE")) &&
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
          member: '${{ seat.former }}'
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

  # A snapshot brings its alarms with it. The cluster takes no writes until then, so the pauses cost little.
  - id: space
    name: free space, because the snapshot was taken under the alarm NOSPACE
    if: steps.up.alarms.size() > 0
    steps:
      - forEach: steps.plan.seats
        as: seat
        steps:
          - name: '${{ seat.member }}: defragment the database'
            uses: etcd.defragment
            with: { cluster: '${{ inputs.cluster }}', member: '${{ seat.member }}', outage: true }
      - uses: etcd.alarm.disarm
        with: { cluster: '${{ inputs.cluster }}' }
    rescue:
      - set:
          alarm: '${{ inputs.cluster }} is restored and serves reads, but takes no writes, because the snapshot has the alarm NOSPACE. ${{ failure.message }}'
      - notify:
          message: '${{ vars.alarm }}'

  - id: probe
    if: vars.alarm == ""
    uses: etcd.probe.write
    with: { cluster: '${{ inputs.cluster }}' }

  - name: remove the copies of the snapshot
    uses: snapshot.discard
    with: { cluster: '${{ inputs.cluster }}', hosts: '${{ steps.plan.hosts }}' }

  # The host of the backups may be among the lost ones.
  - id: saved
    name: take a backup of the new cluster
    steps:
      - id: backup
        uses: etcd.backup
        with: { cluster: '${{ inputs.cluster }}' }
      - set: { backup: '${{ steps.backup.path }}', backupHost: '${{ steps.backup.host }}' }
    rescue:
      - notify:
          message: '${{ inputs.cluster }} is restored, but has no backup yet: ${{ failure.message }} Repair that, then run etcd-backup.'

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
  lost: '${{ vars.unknown == "" && vars.behind == 0 ? "" : "After revision " + string(steps.snapshot.revision) + ": " + vars.lost }}'
  # -1 if nobody can know the number. `lost` has the reason.
  lostRevisions: '${{ vars.unknown == "" ? vars.behind : -1 }}'
  alarm: '${{ vars.alarm }}'
  clusterIdBefore: '${{ steps.survey.clusterId }}'
  clusterId: '${{ steps.after.clusterId }}'
  revision: '${{ steps.after.revision }}'
  hash: '${{ steps.after.hash }}'
  agree: '${{ steps.after.agree }}'
  members: '${{ steps.plan.seats.map(s, s.member + " on " + s.host) }}'
  left: '${{ steps.plan.left }}'
  backup: '${{ vars.backup }}'
  backupHost: '${{ vars.backupHost }}'
