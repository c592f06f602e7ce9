# yaml-language-server: $schema=../docs/runbook.schema.json
runbook: 1
name: kubernetes-restore
title: Restore the Kubernetes control plane
situation: The Kubernetes control plane is lost
description: |
  Use this when the etcd of a Kubernetes cluster has permanently lost quorum and the control plane runs as static pods,
  as set up by kubeadm. The run stops the controllers, schedulers and API servers on all hosts, so that none of them
  acts on stale state. It restores etcd from a snapshot or from a survivor's data (see etcd-restore-snapshot and
  etcd-restore-survivor), with a revision higher than any previous one. It then starts the API servers, waits until they
  are ready, starts the controllers and restarts the kubelets. Pods keep running throughout. Finally, it lists the
  members, the objects that were lost, the deleted objects that have reappeared, and the running pods that are unknown
  to the restored cluster. If an earlier run stopped the control plane and did not finish, this run starts it again.
quorum: lost
inputs:
  cluster: { type: cluster, description: The etcd cluster that the control plane uses }
  way:
    type: enum
    values: [recommended, survivor, snapshot]
    default: recommended
    description: 'The source to restore etcd from. Default: whichever loses less data'
  snapshotHost:
    { type: string, default: '', description: 'Snapshot host, @BUCKET or @worker. Default: the latest backup' }
  snapshotPath: { type: string, default: '', description: 'Path of the snapshot on that host (for way: snapshot)' }
  acknowledgeUnreachable:
    type: list
    pick: host
    default: []
    description: >-
      Unreachable hosts. By listing a host, you confirm that etcd and the API server will never start there with their
      old data
  approved: { type: boolean, default: false, description: Approve the data loss in advance }
  prepare: { type: boolean, default: true, description: Stop any survivor and stage the data before approval }
  keepLeases: { type: boolean, default: false, description: 'Restore leases as they are, so that old locks can return' }
  stable: { type: duration, default: 10s, description: How long etcd and the control plane must stay healthy }
with:
  choice: ${{ steps.choice }}
  plan: ${{ steps.plan }}
  stable: ${{ inputs.stable }}

checks:
  - parallel:
      - id: survey
        uses: recover.survey
        with:
          verify: 1
          compare: false
          defer: '${{ inputs.approved || !inputs.prepare ? "nothing" : inputs.way == "snapshot" ? "all" : "backups" }}'
      - id: before
        uses: kubernetes.inspect
        with: { etcd: true }
        allowProblems: true
  - set:
      unconfirmed: ${{ steps.before.unreachable.filter(h, !(h in inputs.acknowledgeUnreachable)) }}
  # An earlier run may have restored etcd but not started the control plane.
  - name: the control plane can be stopped and started
    assert:
      - that: steps.survey.lost || steps.before.stopped.size() > 0 || steps.survey.verdict == "no"
        else: >-
          Cannot determine whether ${{ inputs.cluster }} has lost quorum: ${{ steps.survey.why }}
      - that: steps.survey.lost || steps.before.stopped.size() > 0
        else: '${{ inputs.cluster }} has not lost its quorum: ${{ steps.survey.why }} ${{ steps.survey.instead }}'
      - that: vars.unconfirmed.size() == 0
        else: >-
          ${{ vars.unconfirmed.join(', ') }} cannot be reached, so the control plane there cannot be stopped. Bring the
          host back online, or make sure that it stays off and list it under acknowledgeUnreachable.
      - that: steps.before.planes.size() > 0
        else: >-
          No host of ${{ inputs.cluster }} runs the control plane as static pods. If the API servers are on other hosts,
          list those hosts under after.kubeApiserver in the inventory. If they are not managed by a kubelet, stop them,
          run etcd-recover and start them again.
      - that: steps.before.obstacles.size() == 0
        else: ${{ steps.before.obstacles.join(' ') }} Nothing was changed.
  - id: choice
    uses: recover.choose
    with:
      survey: ${{ steps.survey }}
      keepLeases: ${{ inputs.keepLeases }}
      way: ${{ inputs.way }}
      host: '${{ inputs.way == "survivor" ? "" : inputs.snapshotHost }}'
      path: '${{ inputs.way == "survivor" ? "" : inputs.snapshotPath }}'
      acknowledgeUnreachable: ${{ inputs.acknowledgeUnreachable }}
      planes: ${{ steps.before.planes }}
  - name: a restore is necessary
    assert:
      - that: steps.choice.way != "start"
        else: >-
          Nothing has to be lost: ${{ steps.survey.because }} Use etcd-recover to start the members again:
          `quorate run etcd-recover -c ${{ inputs.cluster }}`. The API servers will then reconnect automatically.
          To restore anyway, set the "way" input.
  - id: plan
    uses: recover.plan
    with:
      choice: ${{ steps.choice }}
  - set: # A snapshot that the user specified is always verified before asking for approval.
      asksFirst: ${{ !inputs.prepare && (steps.choice.way == "survivor" || !steps.choice.named) || steps.plan.hosts.size() == 0 }}
      revision: 0
      lostRevisions: 0
      lost: ''
      alarm: ''
      patroni: '${{ [""].take(0) }}'

steps:
  - if: steps.survey.lost && vars.asksFirst
    steps:
      - id: question
        uses: recover.question
      - call: etcd.ask-recovery
        with:
          question: ${{ steps.question }}
          approved: ${{ inputs.approved }}
  - name: restore the control plane
    steps:
      - id: etcd
        name: restore etcd while the control plane is stopped
        if: steps.survey.lost
        steps:
          - id: prepared
            call: etcd.prepare-restore
            with:
              approved: ${{ inputs.approved || vars.asksFirst }}
            onFailure: rollback
          - call: kubernetes.stop-control-plane
            with:
              hosts: ${{ steps.before.planes }}
          - id: replaced
            call: etcd.replace-cluster
            with:
              restore: ${{ steps.prepared.restore }}
              withData: ${{ steps.prepared.withData }}
          - set:
              revision: ${{ steps.prepared.restore.loss.revision }}
              lostRevisions: ${{ steps.prepared.restore.lostRevisions }}
              lost: ${{ steps.prepared.restore.lost }}
              alarm: ${{ steps.replaced.alarm }}
              patroni: ${{ steps.replaced.patroni }}
      - id: back
        call: kubernetes.start-control-plane
        with:
          before: ${{ steps.before }}
          revision: ${{ vars.revision }}
    always:
      - name: report the outcome
        notify:
          message: 'Control plane restore of ${{ inputs.cluster }} finished: ${{ outcome }}.'
  - id: after
    gate: etcd.inspect
    with: { hash: false }
    until: gate.leader != ""

outputs:
  way: ${{ steps.choice.way }}
  members: ${{ steps.after.members.map(m, m.name + " on " + m.host) }}
  margin: ${{ steps.after.margin }}
  missingMembers: ${{ steps.plan.left }}
  restoredRevision: ${{ vars.revision }}
  lost: ${{ vars.lost }}
  lostRevisions: ${{ vars.lostRevisions }} # -1 if unknown. `lost` gives the reason.
  alarm: ${{ vars.alarm }}
  lostObjects: ${{ steps.back.lost.objects }}
  moreObjects: ${{ steps.back.lost.more }}
  revivedObjects: ${{ steps.back.lost.revived }}
  moreRevived: ${{ steps.back.lost.moreRevived }}
  unknownPods: ${{ steps.back.unknown.pods }}
  otherNodes: '${{ steps.back.unknown.why == "" ? steps.back.unknown.nodes : ["(unknown)"] }}'
  notKnown: >-
    ${{ (steps.back.running.unknown + [steps.back.lost.why, steps.back.unknown.why, steps.before.unreachable.size() == 0 ? '' :
    'More may have been lost: the data on ' + steps.before.unreachable.join(', ') + ' could not be read.'])
    .filter(why, why != '') }}
  formerData: ${{ steps.back.lost.from }}
  apiServers: ${{ steps.back.complete.hosts.map(h, h.ready, h.host) }}
  endpointsBefore: ${{ steps.plan.endpointsBefore }}
  endpoints: ${{ steps.plan.endpoints }}
  patroni: ${{ vars.patroni }}
