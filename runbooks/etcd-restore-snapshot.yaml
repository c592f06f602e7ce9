# yaml-language-server: $schema=../docs/runbook.schema.json
runbook: 1
name: etcd-restore-snapshot
title: Restore a cluster without quorum from a snapshot
situation: The quorum is lost
description: |
  Use this for a cluster that has lost its quorum for good. The run stops every old member that it can reach, keeps it
  from starting, and sets its data aside without deleting it. Then it restores all members from the same snapshot. The
  cluster gets a new ID, so that no old member can join it. The run raises the revision above all revisions that clients
  can have seen, so that the revision never goes backwards for them. All writes after the snapshot are lost. The run
  shows how many, or why nobody can know, and asks. By then the snapshot is restored beside the data, so the cluster
  serves within seconds of the yes. A no removes it again. Afterwards, restart all clients that watch the cluster, such as
  kube-apiserver and controllers. Unless a snapshot is named, the run adds the changes of the continuous backup.
  A named snapshot may be of any tool, and packed.
quorum: lost
inputs:
  cluster: { type: cluster, description: The cluster to restore }
  snapshotHost: { type: string, default: '', description: 'Its host, @BUCKET or @worker. Default: newest backup' }
  snapshotPath: { type: string, default: '', description: Its path there }
  otherNames: { type: boolean, default: false, description: Accept a snapshot that names no member of the inventory }
  acknowledgeUnreachable:
    type: list
    default: []
    description: Hosts that cannot be reached. Naming one confirms that etcd never starts there again with its old data
  bump:
    type: integer
    default: 1000000000
    min: 0
    description: The least number to raise the revision by, more if more may have been written since. 0 keeps it
  keys: { type: integer, default: -1, description: 'Its number of keys if you know better than its manifest, else -1' }
  approved:
    { type: boolean, default: false, description: 'The loss of data was approved, such as in kubernetes-restore' }
  compare: { type: boolean, default: false, description: 'The question also says what the other ways would lose' }
  stable: { type: duration, default: 10s, description: How long the restored members must stay healthy }
with:
  member: ${{ seat.member }}
  host: ${{ seat.host }}
  from: ${{ seat.model }}
  path: ${{ steps.ahead.sent.paths[seat.host] }}
  hosts: ${{ steps.plan.hosts }}
  initialCluster: ${{ steps.plan.initialCluster }}

checks:
  - id: survey
    call: etcd.quorum-lost
    with:
      verify: '${{ inputs.snapshotPath == "" ? 1 : 0 }}'
  - name: there is a snapshot
    assert:
      - that: (inputs.snapshotPath == "") == (inputs.snapshotHost == "")
        else: Set both snapshotHost and snapshotPath, or neither.
      - that: inputs.snapshotPath != "" || steps.survey.newestBackup.path != ""
        else: >-
          No sound backup of ${{ inputs.cluster }} was found. Name a snapshot with snapshotHost and snapshotPath, or use
          etcd-restore-survivor. For a file on this machine: --local --snapshot FILE.
          ${{ steps.survey.unknown.join(' ') }}
  - set:
      host: '${{ inputs.snapshotPath == "" ? steps.survey.newestBackup.host : inputs.snapshotHost }}'
      path: '${{ inputs.snapshotPath == "" ? steps.survey.newestBackup.path : inputs.snapshotPath }}'
  - id: plan
    uses: recover.plan
    with:
      acknowledgeUnreachable: ${{ inputs.acknowledgeUnreachable }}
      snapshotHost: ${{ vars.host }}
      snapshotPath: ${{ vars.path }}
  - name: there is a host for a member
    assert:
      - that: steps.plan.seats.size() > 0
        else: No host of ${{ inputs.cluster }} can be reached.
      - that: steps.survey.owner != ""
        else: >-
          No data directory of ${{ inputs.cluster }} is left to show its owner. Set etcd.owner (USER:GROUP) in the
          inventory. Nothing was changed.
  - set:
      first: ${{ steps.plan.hosts.filter(h, !(h in steps.plan.newPrograms))[0] }}
      named: ${{ vars.host }}:${{ vars.path }}
      state: ''
      wholeUntil: ''
      isShort: false

steps:
  - phase: Restore the snapshot beside the data
    onFailure: rollback
  - id: changes
    name: add the changes of the continuous backup
    if: inputs.snapshotPath == "" && steps.survey.point.path != ""
    steps:
      - id: made
        call: etcd.prepare-snapshot
        with:
          host: ${{ vars.first }}
          clusterId: ${{ steps.survey.point.clusterId }}
        onFailure: rollback
      - set:
          host: ${{ steps.made.host }}
          path: ${{ steps.made.path }}
          named: ${{ steps.made.point.host }}:${{ steps.made.point.path }}
          state: ${{ steps.made.point.text }}
          wholeUntil: ${{ steps.made.point.wholeUntil }}
          isShort: ${{ steps.made.point.revision < steps.survey.point.revision }} # The survey has read only the names.
  - id: ahead
    call: etcd.stage-restore
    with:
      snapshotHost: ${{ vars.host }}
      snapshotPath: ${{ vars.path }}
      newPrograms: ${{ steps.plan.newPrograms }}
      at: ${{ steps.plan.at }}
      known: ${{ [steps.survey.knownRevision, steps.survey.knownIndex].max() }}
      bump: ${{ inputs.bump }}
      otherNames: ${{ inputs.otherNames }}

  - phase: Say what will be lost
  - set:
      behind: ${{ [steps.survey.knownRevision - steps.ahead.revision, 0].max() }}
      upTo: up to ${{ steps.survey.knownRevision }}
      own: ${{ (steps.survey.backups + steps.ahead.sent.backups).filter(b, b.sha256 == steps.ahead.sent.sha256) }}
  - set:
      unknown: >-
        ${{ vars.own.exists(b, has(b.clusterId) && !(steps.survey.clusterId in ["", b.clusterId])) ?
        "The backup belongs to another cluster ID than the data directories." : steps.survey.whyRevisionUnknown }}
      atLeast: '${{ vars.behind == 0 ? "" : ", at least " + string(vars.behind) + " revisions " + vars.upTo }}'
      takenAt: '${{ vars.own.size() > 0 ? vars.own[0].takenAt : "a time that nothing tells" }}'
      keys: >-
        ${{ inputs.keys >= 0 ? inputs.keys : vars.own.exists(b, b.keys >= 0) ? vars.own[0].keys :
        steps.ahead.snapshot.storageVersion != "" ? steps.ahead.snapshot.totalKey : -1 }}
      # etcdutl counts one key too many if an earlier restore raised the revision, because that adds an entry without a
      # key (`unsafeBumpBucketsRevision` in etcdutl/snapshot/v3_snapshot.go, 3.6.16). A manifest's count is exact.
      countedMore: '${{ inputs.keys < 0 && !vars.own.exists(b, b.keys >= 0) ? 1 : 0 }}'
  - id: loss
    set:
      lost: >-
        ${{ vars.unknown == "" ? string(vars.behind) + " revisions, " + vars.upTo + "." :
        "an unknown number of revisions" + vars.atLeast + ". " + vars.unknown }}
      newest: '${{ steps.survey.whyRevisionUnknown == "" ? steps.survey.knownRevision : -1 }}'
      alarm: ''
  - id: consent
    name: accept the loss of writes after the snapshot
    onFailure: rollback
    always:
      - if: outcome in ["aborted", "cancelled"]
        uses: snapshot.discard
    approve:
      inAdvance: inputs.approved && steps.ahead.sent.hashed && !vars.isShort
      covers:
        harm: data-loss
        source: ${{ vars.named }}
        revision: ${{ steps.ahead.revision }}
        knownRevision: ${{ vars.newest }}
      message: >
        ${{ inputs.compare ? steps.survey.summary : '' }}


        **${{ inputs.cluster }}** will be restored from `${{ vars.named }}`${{ vars.state != "" ? ". " + vars.state :
        ", revision " + string(steps.ahead.revision) + ", taken at " + vars.takenAt + "." }}
        ${{ steps.ahead.sent.unknown.join(' ') }}


        ${{ steps.survey.needless }}


        **Later writes will be lost**: ${{ vars.lost }}
        ${{ inputs.snapshotPath == '' ? steps.survey.rejected.join(' ') : '' }}


        Every old member will be stopped and fenced, and its data kept. The restored members will be
        ${{ steps.plan.placement }}.

        Hosts that you confirm are off:
        ${{ inputs.acknowledgeUnreachable.size() == 0 ? 'none' : inputs.acknowledgeUnreachable.join(', ') }}.

  - phase: Replace the old members
  - id: still
    call: etcd.still-lost
    with:
      hosts: ${{ steps.survey.hosts.map(h, h.reachable && (h.member != "" || h.data == "there"), h.host) }}
      clusterId: ${{ steps.survey.clusterId }}
      knownIndex: ${{ steps.survey.knownIndex }}
  - id: programs
    forEach: steps.plan.seats.filter(s, s.host in steps.plan.newPrograms)
    as: seat
    steps:
      - uses: etcd.binary.match
        undo: etcd.binary.restore
  - id: fence # No old member may run once the new cluster starts. This includes members that run without a quorum.
    forEach: >-
      steps.survey.hosts.filter(h, h.reachable && (h.member != "" || h.data == "there" || h.host in steps.plan.hosts))
    as: old
    maxParallel: 10
    with:
      host: ${{ old.host }}
    steps:
      - call: etcd.fence
        with:
          service: ${{ old.service }}
          acknowledged: ${{ inputs.acknowledgeUnreachable }}
      - parallel:
          - id: data
            if: old.data == "there" || old.host in steps.still.withData # A reboot may have started an empty member.
            uses: dir.setAside
            undo: dir.restore
          - id: configuration
            forEach: steps.plan.seats.filter(s, s.host == old.host)
            as: seat
            steps:
              - uses: etcd.config.write
                with:
                  from: ${{ seat.model }}
                  initialCluster: ${{ steps.plan.initialCluster }}
                  token: ${{ steps.plan.token }}
                  state: existing
                  settings: { force-new-cluster: '' }
                undo: etcd.config.restore
  - id: restore
    forEach: steps.plan.seats
    as: seat
    maxParallel: 10
    steps:
      - id: restored
        name: '${{ seat.host }}: put the restored data of ${{ seat.member }} in place'
        uses: etcd.restore
        with:
          revision: ${{ steps.ahead.snapshot.revision }}
          bumpBy: ${{ steps.ahead.bumpBy }}
          owner: ${{ steps.survey.owner }}
          loss:
            source: ${{ vars.named }}
            revision: ${{ steps.ahead.revision }}
            knownRevision: ${{ vars.newest }}
          acknowledgeUnreachable: ${{ inputs.acknowledgeUnreachable }}
        undo: dir.deactivate
      - id: allow
        uses: service.enable
        undo: service.disable
  - id: start # The members start together, because none of them serves before a quorum runs.
    name: start etcd on ${{ steps.plan.hosts.join(', ') }}
    uses: service.startTogether
    skippable: true
    undo:
      - forEach: steps.plan.hosts
        as: host
        steps:
          - uses: service.stop
            with:
              host: ${{ host }}
  - id: up
    name: the restored members are healthy as a new cluster
    gate: etcd.inspect
    with:
      at: ${{ steps.plan.at }}
      tolerate: [NOSPACE]
    until: >-
      gate.clusterId != "" && gate.clusterId != steps.survey.clusterId && gate.leader != "" &&
      steps.plan.seats.all(s, gate.byName[s.member].healthy && gate.byName[s.member].host == s.host) &&
      gate.voters == steps.plan.seats.size() && gate.learners == 0 && gate.alarms.all(a, a.startsWith("NOSPACE")) &&
      gate.agree && gate.comparable && gate.revision >= steps.ahead.snapshot.revision
    stable: ${{ inputs.stable }}
    every: 500ms
    timeout: 10m
    else: The restored members did not become healthy. The old data is kept on every host, and a rollback puts it back.
    noReturn: >-
      ${{ inputs.cluster }} now serves as a new cluster, and going back would lose its new writes. The old data is kept.

  - phase: Note the members, and prove the data
  - id: record
    forEach: steps.plan.seats.filter(s, s.moved)
    as: seat
    steps:
      - name: 'inventory: ${{ seat.from }} is gone'
        uses: inventory.remove
        with:
          member: ${{ seat.former }}
          keepHost: false
          formerId: ${{ steps.survey.clusterId }}
      - name: 'inventory: ${{ seat.member }} is on ${{ seat.host }}'
        uses: inventory.add
  - id: missing
    forEach: steps.plan.left
    as: member
    steps:
      - uses: inventory.remove
        with:
          member: ${{ member }}
          keepHost: false
          formerId: ${{ steps.survey.clusterId }}
  - id: counted # The count is taken at the first revision of the new cluster, because clients may already write.
    uses: etcd.keys.count
    with:
      revision: >-
        ${{ steps.ahead.snapshot.revision + (steps.up.revision >= steps.ahead.snapshot.revision + steps.ahead.bumpBy ? steps.ahead.bumpBy : 0) }}
  - name: the restored keys match the snapshot
    assert:
      - that: vars.keys < 0 || steps.counted.keys == vars.keys || steps.counted.keys == vars.keys - vars.countedMore
        else: The snapshot has ${{ vars.keys }} keys, but the restored cluster has ${{ steps.counted.keys }}.
  - id: space # A snapshot brings its alarms with it. The cluster takes no writes until then, so the pauses cost little.
    name: free space, because the snapshot was taken under the alarm NOSPACE
    if: steps.up.alarms.size() > 0
    steps:
      - forEach: steps.plan.seats
        as: seat
        steps:
          - uses: etcd.defragment
            with: { outage: true }
      - uses: etcd.alarm.disarm
    rescue:
      - set:
          alarm: >-
            ${{ inputs.cluster }} is restored and serves reads, but takes no writes, because the snapshot has the alarm
            NOSPACE. ${{ failure.message }}
      - notify:
          message: ${{ vars.alarm }}
  - id: probe
    if: vars.alarm == ""
    uses: etcd.probe.write

  - phase: Take a backup, and update the clients
  - uses: snapshot.discard
  - parallel: # Neither waits for a dead host of the other.
      - id: saved
        call: etcd.try-backup
        with: { otherwise: 'is restored, but has no backup yet' }
      - id: told
        call: etcd-after-change
  - id: after
    uses: etcd.inspect
    with: { recent: true }

outputs:
  snapshot: ${{ vars.named }}
  snapshotRevision: ${{ steps.ahead.revision }}
  snapshotTakenAt: ${{ vars.takenAt }}
  wholeUntil: ${{ vars.wholeUntil }}
  lostAfterRevision: ${{ steps.ahead.revision }}
  knownRevision: ${{ steps.survey.knownRevision }}
  lost: >-
    ${{ vars.unknown == "" && vars.behind == 0 ? "" :
    "After revision " + string(steps.ahead.revision) + ": " + vars.lost }}
  lostRevisions: '${{ vars.unknown == "" ? vars.behind : -1 }}' # -1 if nobody can know it. `lost` has the reason.
  alarm: ${{ vars.alarm }}
  clusterIdBefore: ${{ steps.survey.clusterId }}
  clusterId: ${{ steps.after.clusterId }}
  revision: ${{ steps.after.revision }}
  hash: ${{ steps.after.hash }}
  agree: ${{ steps.after.agree }}
  members: ${{ steps.plan.seats.map(s, s.member + " on " + s.host) }}
  left: ${{ steps.plan.left }}
  backup: ${{ steps.saved.path }}
  backupHost: ${{ steps.saved.host }}
