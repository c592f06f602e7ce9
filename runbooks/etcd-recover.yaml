# yaml-language-server: $schema=../docs/runbook.schema.json
runbook: 1
name: etcd-recover
title: Recover a cluster that has lost its quorum
situation: The quorum is lost
description: |
  Start with this runbook when the quorum is lost. The run examines the remaining members, data directories, logs and
  backups. It shows what each way to recover would lose, recommends one, and asks for approval. If enough members still
  have their data, it starts them again. Otherwise it uses etcd-restore-survivor or etcd-restore-snapshot.
quorum: lost
inputs:
  cluster: { type: cluster, description: The cluster to recover }
  way:
    type: enum
    values: [recommended, start, survivor, snapshot]
    default: recommended
    description: 'The way to recover. Default: the one that the run recommends'
  acknowledgeUnreachable:
    type: list
    default: []
    description: Hosts that cannot be reached. Naming one confirms that etcd never starts there again with its old data
  prepare: { type: boolean, default: true, description: 'Restore a snapshot beside the data before the question' }
  stable: { type: duration, default: 10s, description: How long the recovered members must stay healthy }
with:
  host: ${{ host }}

checks:
  - id: survey
    call: etcd.quorum-lost
  - name: tell people that the quorum is lost
    notify:
      message: ${{ inputs.cluster }} has lost its quorum and takes no writes. ${{ steps.survey.summary }}
  - set:
      way: '${{ inputs.way == "recommended" ? steps.survey.recommend : inputs.way }}'
      # A repair does not change what etcd's log says, so whoever chooses the start gets it.
      able: >-
        ${{ inputs.way != "start" ? steps.survey.startable :
        steps.survey.hosts.map(h, h.member != "" && h.readable && h.clusterId == steps.survey.clusterId, h.host) }}
  - set: # etcd-restore-snapshot asks when only the fence and the start are left.
      asksLater: ${{ vars.way == "snapshot" && inputs.prepare }}
  - name: the chosen way is possible
    assert:
      - that: inputs.way != "recommended" || steps.survey.mendFirst == ""
        else: ${{ steps.survey.mendFirst }}
      - that: vars.way != "none"
        else: >-
          ${{ inputs.cluster }} cannot be recovered, because no usable data or backup was found:
          ${{ steps.survey.because }} ${{ steps.survey.unknown.join(' ') }} If you have a snapshot elsewhere, name it in
          etcd-restore-snapshot.
      - that: vars.way != "start" || vars.able.size() > 0
        else: >-
          No stopped member has data that etcd can start with. Use way=survivor or way=snapshot.
          ${{ steps.survey.because }}
      - that: vars.way != "snapshot" || steps.survey.snapshot.possible
        else: ${{ steps.survey.snapshot.loses }}
      - that: vars.way != "survivor" || steps.survey.hosts.exists(h, h.member != "" && h.data == "there")
        else: ${{ steps.survey.survivor.loses }}
  - id: plan
    name: every member can be restored
    if: vars.way != "start" && !vars.asksLater
    uses: recover.plan
    with:
      acknowledgeUnreachable: ${{ inputs.acknowledgeUnreachable }}
      snapshotHost: '${{ vars.way == "snapshot" ? steps.survey.snapshot.host : "" }}'
      snapshotPath: '${{ vars.way == "snapshot" ? steps.survey.snapshot.path : "" }}'
      survivor: '${{ vars.way == "survivor" ? steps.survey.survivor.host : "" }}'

steps:
  - id: consent
    name: 'recover (way: ${{ vars.way }})'
    if: '!vars.asksLater'
    approve:
      covers:
        harm: '${{ vars.way == "start" ? "change" : "data-loss" }}'
        source: >-
          ${{ vars.way == "survivor" ? steps.survey.survivor.host :
          steps.survey.snapshot.host + ":" + steps.survey.snapshot.path }}
        revision: '${{ vars.way == "survivor" ? steps.survey.survivor.revision : steps.survey.snapshot.revision }}'
        knownRevision: '${{ steps.survey.whyRevisionUnknown == "" ? steps.survey.knownRevision : -1 }}'
      message: >
        ${{ steps.survey.summary }}


        **Way: ${{ vars.way }}.** Hosts that you confirm are off:
        ${{ inputs.acknowledgeUnreachable.size() == 0 ? 'none' : inputs.acknowledgeUnreachable.join(', ') }}.
  - name: recover ${{ inputs.cluster }}
    steps:
      - id: again
        name: start the members that have their data
        if: vars.way == "start"
        steps:
          - forEach: vars.able
            as: host
            maxParallel: 10
            steps:
              - uses: service.enable
          - name: start etcd on ${{ vars.able.join(', ') }} (if it fails, abort and run etcd-recover with way=survivor)
            uses: service.startTogether
            with:
              hosts: ${{ vars.able }}
              acknowledgeUnreachable: ${{ inputs.acknowledgeUnreachable }}
          - name: the quorum is back
            gate: etcd.inspect
            with: { hash: false }
            until: gate.leader != "" && gate.margin >= 0
            stable: ${{ inputs.stable }}
            every: 500ms
            else: >-
              The members started, but the cluster still has no quorum. Abort, and run etcd-recover with way=survivor.
      - if: vars.way == "snapshot" && !vars.asksLater
        call: etcd.still-lost
        with:
          hosts: ${{ steps.survey.hosts.map(h, h.reachable && (h.member != "" || h.data == "there"), h.host) }}
          clusterId: ${{ steps.survey.clusterId }}
          knownIndex: ${{ steps.survey.knownIndex }}
      - id: fromSurvivor
        if: vars.way == "survivor"
        call: etcd-restore-survivor
        with:
          acknowledgeUnreachable: ${{ inputs.acknowledgeUnreachable }}
          approved: true
          stable: ${{ inputs.stable }}
      - id: fromSnapshot
        if: vars.way == "snapshot"
        call: etcd-restore-snapshot
        with:
          acknowledgeUnreachable: ${{ inputs.acknowledgeUnreachable }}
          approved: ${{ !vars.asksLater }}
          compare: ${{ vars.asksLater }}
          stable: ${{ inputs.stable }}
    always:
      - name: tell people how it ended
        notify:
          message: 'The recovery of ${{ inputs.cluster }} (way: ${{ vars.way }}) ended: ${{ outcome }}.'
  - id: after
    uses: etcd.inspect
    with: { recent: true }

outputs:
  way: ${{ vars.way }}
  because: ${{ steps.survey.because }}
  lost: ${{ steps.survey.losesBy[vars.way] }}
  knownRevision: ${{ steps.survey.knownRevision }}
  clusterIdBefore: ${{ steps.survey.clusterId }}
  clusterId: ${{ steps.after.clusterId }}
  revision: ${{ steps.after.revision }}
  margin: ${{ steps.after.margin }}
  problems: ${{ steps.after.problems }}
