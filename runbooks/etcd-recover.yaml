# yaml-language-server: $schema=../docs/runbook.schema.json
runbook: 1
name: etcd-recover
title: Recover a cluster that has lost quorum
situation: The cluster has lost quorum
description: |
  Start with this runbook when quorum is lost. The run examines the remaining members, data directories, logs and
  backups. It shows what each recovery method is known to lose, recommends one and asks for approval. If enough
  members still have their data, it starts them again. Otherwise it restores the cluster from a survivor or a snapshot.
quorum: lost
inputs:
  cluster: { type: cluster, description: The cluster to recover }
  way: { type: enum, values: [recommended, start, survivor, snapshot], default: recommended, description: The method }
  acknowledgeUnreachable:
    type: list
    pick: host
    default: []
    description: Unreachable hosts. Listing one confirms that etcd will never start there with its old data
  prepare: { type: boolean, default: true, description: Stop any survivor and stage the data before approval }
  keepLeases: { type: boolean, default: false, description: 'Restore leases as they are, so that old locks can return' }
  stable: { type: duration, default: 10s, description: How long the recovered members must stay healthy }
with:
  choice: ${{ steps.choice }}
  plan: ${{ steps.plan }}
  question: ${{ steps.question }}
  host: ${{ host }}

checks:
  - id: survey
    call: etcd.quorum-lost
    with: { defer: '${{ !inputs.prepare ? "nothing" : inputs.way == "snapshot" ? "all" : "backups" }}' }
  - name: report the loss of quorum
    notify:
      message: ${{ inputs.cluster }} has lost quorum and is not accepting writes. ${{ steps.survey.summary }}
  - id: choice
    uses: recover.choose
    with:
      survey: ${{ steps.survey }}
      keepLeases: ${{ inputs.keepLeases }}
      way: ${{ inputs.way }}
      acknowledgeUnreachable: ${{ inputs.acknowledgeUnreachable }}
  - id: plan
    uses: recover.plan
    with: { choice: '${{ steps.choice }}' }
  - id: question
    uses: recover.question

steps:
  - if: steps.choice.way == "start" || !inputs.prepare # Otherwise etcd.prepare-restore asks for approval.
    call: etcd.ask-recovery
  - name: recover ${{ inputs.cluster }}
    steps:
      - set:
          patroni: '${{ [""].take(0) }}'
          lost: ${{ steps.survey.losesBy[steps.choice.way] }}
          survey: ${{ steps.choice.survey }}
      - id: again
        name: start the members that still have their data
        if: steps.choice.way == "start"
        steps:
          - forEach: steps.choice.startable
            as: host
            maxParallel: 10
            steps:
              - uses: service.enable
          - name: start etcd (if it fails, abort and run etcd-recover with way=survivor)
            uses: service.startTogether
            with:
              hosts: ${{ steps.choice.startable }}
              acknowledgeUnreachable: ${{ inputs.acknowledgeUnreachable }}
          - name: quorum is restored
            gate: etcd.inspect
            with: { hash: false }
            until: gate.leader != "" && gate.margin >= 0
            stable: ${{ inputs.stable }}
            every: 500ms
            else: The members started, but the cluster still has no quorum. Abort and run again with way=survivor.
      - id: restore
        if: steps.choice.way != "start"
        steps:
          - id: prepared
            call: etcd.prepare-restore
            with: { approved: '${{ !inputs.prepare }}' }
            onFailure: rollback
          - if: steps.choice.way == "snapshot" || steps.prepared.restore.lostRevisions < 0 && steps.prepared.choice.revision < vars.survey.knownRevision
            set: # The preparation may have found a backup or some changes unusable, or the survivor behind them.
              lost:
                '${{ steps.choice.way == "snapshot" && steps.prepared.restore.point.revision >= steps.prepared.choice.point.revision ?
                steps.prepared.choice.survey.snapshot.loses : steps.prepared.restore.lost }}'
              survey: ${{ steps.prepared.choice.survey }}
          - id: replaced
            call: etcd.replace-cluster
            with:
              restore: ${{ steps.prepared.restore }}
              withData: ${{ steps.prepared.withData }}
              stable: ${{ inputs.stable }}
          - set: { patroni: '${{ steps.replaced.patroni }}' }
    always:
      - name: report the outcome
        notify:
          message: 'Recovery of ${{ inputs.cluster }} (method: ${{ steps.choice.way }}) finished: ${{ outcome }}.'
  - id: after
    gate: etcd.inspect
    with: { recent: true }
    until: gate.leader != ""

outputs:
  way: ${{ steps.choice.way }}
  because: ${{ vars.survey.because }}
  lost: ${{ vars.lost }}
  knownRevision: ${{ vars.survey.knownRevision }}
  clusterIdBefore: ${{ steps.survey.clusterId }}
  clusterId: ${{ steps.after.clusterId }}
  revision: ${{ steps.after.revision }}
  margin: ${{ steps.after.margin }}
  problems: ${{ steps.after.problems }}
  endpointsBefore: ${{ steps.plan.endpointsBefore }}
  endpoints: ${{ steps.plan.endpoints }}
  patroni: ${{ vars.patroni }}
