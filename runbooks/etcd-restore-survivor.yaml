# yaml-language-server: $schema=../docs/runbook.schema.json
runbook: 1
name: etcd-restore-survivor
title: Make a new cluster from the data of a surviving member
situation: The quorum is lost
description: |
  Use this for a cluster that has lost its quorum for good while a member still has its data. That data is usually newer
  than any backup. The run stops every member that it can reach and keeps it from starting. It chooses the data with the
  most advanced log and tests a copy of it with a throw-away etcd on loopback. Then it shows what would be lost and asks
  for approval. By default (`identity: new`), it takes a snapshot of the copy and restores all members from it as a new
  cluster. No old member can join that cluster, its revision never goes backwards, and the survivor's own data stays
  unchanged. With `identity: same`, the survivor's own data becomes a cluster of one member with the same IDs. The run
  then adds the other members again, one learner at a time.
quorum: lost
inputs:
  cluster: { type: cluster, description: The cluster to recover }
  host: { type: string, default: '', description: 'The host with the data to use. Default: the most advanced log' }
  identity:
    type: enum
    values: [new, same]
    default: new
    description: new restores all members at once with a new cluster ID. same keeps the ID, and adds them one by one
  acknowledgeUnreachable:
    type: list
    default: []
    description: Hosts that cannot be reached. Naming one confirms that etcd never starts there again with its old data
  bump:
    type: integer
    default: 1000000000
    min: 0
    description: 'For a new identity: the least number to raise the revision by. 0 keeps the revision'
  approved: { type: boolean, default: false, description: 'The loss of data was approved, such as in etcd-recover' }
  stable: { type: duration, default: 10s, description: How long the members must stay healthy }
with:
  host: ${{ vars.host }}
  member: ${{ vars.member }}
  otherwise: serves again, but has no new backup

checks:
  - id: survey
    call: etcd.quorum-lost
  - name: there is data
    assert:
      - that: steps.survey.hosts.exists(h, h.data == "there")
        else: No reachable host has data of ${{ inputs.cluster }}. Use etcd-restore-snapshot.
      - that: >-
          inputs.host == "" || inputs.host in steps.survey.byHost && steps.survey.byHost[inputs.host].member != "" &&
          steps.survey.byHost[inputs.host].data == "there"
        else: ${{ inputs.host }} has no data of a member of ${{ inputs.cluster }}.
  - id: plan
    uses: recover.plan
    with:
      acknowledgeUnreachable: ${{ inputs.acknowledgeUnreachable }}
      survivor: '${{ inputs.host == "" ? steps.survey.survivor.host : inputs.host }}'

steps:
  - phase: Fence every member
  # No old member may run while a new cluster is made from its data. A running one could crash or join the new cluster.
  - id: fence
    forEach: steps.survey.hosts.filter(h, h.reachable && (h.member != "" || h.data == "there"))
    as: old
    steps:
      - call: etcd.fence
        with:
          host: ${{ old.host }}
          service: ${{ old.service }}
          acknowledged: ${{ inputs.acknowledgeUnreachable }}

  - phase: Choose the data, and try it on a copy
  - id: left # A stopped etcd releases its files, so the run can now read every database and log.
    name: see what is left, now that nothing runs
    uses: recover.survey
    with: { verify: 1, compare: true }
  - name: there is data that can be used
    onFailure: rollback
    assert:
      - that: inputs.host != "" || steps.left.survivor.possible
        else: 'No data directory can be used: ${{ steps.left.survivor.loses }}'
      - that: inputs.host == "" || steps.left.byHost[inputs.host].readable
        else: 'The data on ${{ inputs.host }} cannot be used: ${{ steps.left.byHost[inputs.host].why }}'
  - set:
      host: '${{ inputs.host == "" ? steps.left.survivor.host : inputs.host }}'
      data: '${{ steps.left.byHost[inputs.host == "" ? steps.left.survivor.host : inputs.host] }}'
  - id: loss
    set:
      member: ${{ vars.data.member }}
      loss: ${{ steps.left.lossByHost[vars.host] }}
      newest: '${{ steps.left.whyRevisionUnknown == "" ? steps.left.knownRevision : -1 }}'
  # The run cannot tell which data is right, and the new cluster can use the data of only one member.
  - name: choose between data that differs
    if: inputs.host == "" && steps.left.differ != ""
    approve:
      message: >
        ${{ steps.left.differ }} The log of ${{ vars.member }} on ${{ vars.host }} is the longest, so the run would use
        its data and set the others' aside. To use another member's data, reject this, choose rollback and start again
        with `host`.
  - id: tried
    name: '${{ vars.host }}: try the data of ${{ vars.member }} on a copy'
    uses: survivor.try
    timeout: 1h
  - name: the copy has the expected data, and no backup is newer
    assert:
      - that: steps.tried.memberId == vars.data.memberId && steps.tried.revision >= vars.data.revision
        else: >-
          The copy of the data on ${{ vars.host }} started with revision ${{ steps.tried.revision }} and member ID
          ${{ steps.tried.memberId }}, but the original has ${{ vars.data.revision }} and ${{ vars.data.memberId }}. Do
          not use it. Use etcd-restore-snapshot.
      - that: >-
          inputs.host != "" || steps.left.newestBackup.clusterId != steps.tried.clusterId ||
          steps.left.newestBackup.revision <= steps.tried.revision
        else: >-
          The newest sound backup is at revision ${{ steps.left.newestBackup.revision }}, but the data of
          ${{ vars.member }} only at ${{ steps.tried.revision }}. Restore the backup (etcd-restore-snapshot), or set
          host to use this data anyway.
  - id: ahead
    if: inputs.identity == "new" && !inputs.approved
    call: etcd.stage-restore
    with:
      snapshotHost: ${{ vars.host }}
      snapshotPath: ${{ steps.tried.path }}
      hosts: ${{ steps.plan.hosts }}
      newPrograms: ${{ steps.plan.newPrograms }}
      at: ${{ steps.plan.at }}
      initialCluster: ${{ steps.plan.initialCluster }}
      known: ${{ [steps.left.knownRevision, steps.left.knownIndex].max() }}
      bump: ${{ inputs.bump }}
    onFailure: rollback
  - id: consent
    name: accept the loss of newer writes
    always: # After a no, a person decides whether the members start again.
      - if: outcome != "done" && inputs.identity == "new"
        uses: snapshot.discard
        with:
          hosts: ${{ steps.plan.hosts }}
    approve:
      inAdvance: inputs.approved
      covers:
        harm: data-loss
        source: ${{ vars.host }}
        revision: ${{ steps.tried.revision }}
        knownRevision: ${{ vars.newest }}
      message: >
        **${{ inputs.cluster }}** will be restored from the data of ${{ vars.member }} on ${{ vars.host }}: revision
        ${{ steps.tried.revision }}, ${{ steps.tried.keys }} keys, log up to index ${{ vars.data.index }} of term
        ${{ vars.data.term }}.


        ${{ steps.left.needless }}


        **Writes that will be lost**: ${{ vars.loss.text }}


        Identity: ${{ inputs.identity }}. The restored members will be ${{ steps.plan.placement }}.

        Hosts that you confirm are off:
        ${{ inputs.acknowledgeUnreachable.size() == 0 ? 'none' : inputs.acknowledgeUnreachable.join(', ') }}.

  - phase: Make a cluster of the data
  - id: renewed
    name: restore the copied data on all members, as a new cluster
    if: inputs.identity == "new"
    call: etcd-restore-snapshot
    with:
      snapshotHost: ${{ vars.host }}
      snapshotPath: ${{ steps.tried.path }}
      acknowledgeUnreachable: ${{ inputs.acknowledgeUnreachable }}
      bump: ${{ inputs.bump }}
      keys: ${{ steps.tried.keys }}
      approved: true
      stable: ${{ inputs.stable }}
  - id: forced
    name: make the data a cluster of one, and grow it back
    if: inputs.identity == "same"
    steps:
      - id: others
        forEach: steps.left.hosts.filter(h, h.host != vars.host && h.data == "there")
        as: old
        steps:
          - id: aside
            uses: dir.setAside
            with:
              host: ${{ old.host }}
            undo: dir.restore
      - id: force
        uses: survivor.force
        with:
          loss:
            source: ${{ vars.host }}
            revision: ${{ steps.tried.revision }}
            knownRevision: ${{ vars.newest }}
          acknowledgeUnreachable: ${{ inputs.acknowledgeUnreachable }}
        timeout: 1h
        noReturn: >-
          The data of ${{ vars.member }} now forms a cluster of its own. A copy of the old data is kept beside it.
      - name: it has the same data as its copy
        assert:
          - that: steps.force.revision == steps.tried.revision && steps.force.keys == steps.tried.keys
            else: >-
              ${{ vars.member }} started with revision ${{ steps.force.revision }} and ${{ steps.force.keys }} keys, but
              its copy had ${{ steps.tried.revision }} and ${{ steps.tried.keys }}. The old data is kept in
              ${{ steps.force.kept }}.
      - uses: etcd.config.write
        with:
          from: ${{ vars.host }}
          initialCluster: ${{ steps.force.peerUrls.map(url, vars.member + '=' + url).join(',') }}
          state: existing
          settings: { force-new-cluster: '' } # With this setting, etcd would make a new cluster at every start.
      - uses: service.enable
      - uses: service.start
        with:
          acknowledgeUnreachable: ${{ inputs.acknowledgeUnreachable }}
      - id: alone
        name: ${{ vars.member }} serves as a cluster of one
        gate: etcd.inspect
        with: { hash: false }
        until: >-
          gate.voters == 1 && gate.leader == vars.member && gate.byName[vars.member].healthy &&
          gate.byName[vars.member].peerHost == vars.host && gate.revision >= steps.tried.revision
        stable: ${{ inputs.stable }}
        every: 200ms
      - id: gone
        forEach: steps.left.hosts.filter(h, h.member != "" && h.host != vars.host)
        as: other
        steps:
          - uses: inventory.remove
            with:
              member: ${{ other.member }}
              keepHost: ${{ other.reachable }}
      - call: etcd.try-backup
      - id: grow # Each member joins as a learner, because a second voter would block all writes until it has started.
        forEach: steps.plan.seats.filter(s, s.former != vars.member)
        as: seat
        steps:
          - call: etcd-add-member
            with:
              name: ${{ seat.member }}
              to: ${{ seat.host }}
              backup: false
              stable: ${{ inputs.stable }}
      - uses: etcd.probe.write
      - call: etcd.try-backup
      - call: etcd-after-change
  - id: after
    uses: etcd.inspect
    with: { recent: true }

outputs:
  survivor: ${{ vars.member }}
  host: ${{ vars.host }}
  identity: ${{ inputs.identity }}
  revisionOfSurvivor: ${{ steps.tried.revision }}
  keys: ${{ steps.tried.keys }}
  snapshot: ${{ steps.tried.path }}
  lost: '${{ vars.loss.entries == 0 && vars.loss.dropped == 0 ? "" : "Later writes: " + vars.loss.text }}'
  entriesLost: ${{ vars.loss.entries }} # -1 if nobody can know the number. `lost` has the reason.
  entriesDropped: ${{ vars.loss.dropped }}
  notSeen: ${{ steps.left.hosts.map(h, h.member != "" && h.data == "unknown", h.host) }}
  clusterIdBefore: ${{ steps.left.clusterId }}
  clusterId: ${{ steps.after.clusterId }}
  revision: ${{ steps.after.revision }}
  hash: ${{ steps.after.hash }}
  agree: ${{ steps.after.agree }}
  members: ${{ steps.after.members.map(m, m.name + " on " + m.host) }}
  left: ${{ steps.plan.left }}
