# yaml-language-server: $schema=../docs/runbook.schema.json
runbook: 1
name: kubernetes-restore
title: Restore the control plane of Kubernetes
situation: The control plane of Kubernetes is lost
description: |
  Use this when the etcd of a Kubernetes cluster has lost its quorum for good, and kubelets run the control plane from
  manifests, as kubeadm sets it up. The run stops controllers, schedulers and API servers on all hosts, so that none of
  them works with the former state. It restores etcd from a snapshot or from the data of a survivor
  (etcd-restore-snapshot, etcd-restore-survivor), with a revision above all former ones. Then it starts the API servers,
  waits until they are ready, starts the controllers, and restarts the kubelets. Pods continue to run meanwhile. At the
  end it names the members, the objects that are lost, the deleted ones that exist again, and the pods that run and that
  the restored cluster does not know. If an earlier run ended after it had stopped the control plane, this one starts it
  again.
quorum: lost
inputs:
  cluster: { type: cluster, description: The cluster of etcd that the control plane uses }
  way:
    type: enum
    values: [recommended, survivor, snapshot]
    default: recommended
    description: 'What etcd is restored from. Default: what loses less'
  snapshotHost: { type: string, default: '', description: 'Its host, @BUCKET or @worker. Default: newest backup' }
  snapshotPath: { type: string, default: '', description: 'For way: snapshot, its path on that host' }
  acknowledgeUnreachable:
    type: list
    pick: host
    default: []
    description: >-
      Hosts that cannot be reached. Naming one confirms that etcd and the API server never start there again with their
      old data
  approved: { type: boolean, default: false, description: The requester approves the data loss in advance }
  prepare: { type: boolean, default: true, description: 'Restore a snapshot beside the data before the question' }
  stable: { type: duration, default: 10s, description: How long etcd and the control plane must stay healthy }
with:
  choice: ${{ steps.choice }}
  plan: ${{ steps.plan }}
  stable: ${{ inputs.stable }}

checks:
  - parallel:
      - id: survey
        uses: recover.survey
        with: { verify: 1, compare: false }
      - id: before
        uses: kubernetes.inspect
        with: { etcd: true }
        allowProblems: true
  - set:
      unconfirmed: ${{ steps.before.unreachable.filter(h, !(h in inputs.acknowledgeUnreachable)) }}
  - name: the control plane can be stopped and started # An earlier run may have restored etcd, and ended before the start.
    assert:
      - that: steps.survey.lost || steps.before.stopped.size() > 0 || steps.survey.verdict == "no"
        else: >-
          It is unknown whether ${{ inputs.cluster }} has lost its quorum: ${{ steps.survey.why }} Nothing was changed.
      - that: steps.survey.lost || steps.before.stopped.size() > 0
        else: '${{ inputs.cluster }} has not lost its quorum: ${{ steps.survey.why }} ${{ steps.survey.instead }}'
      - that: vars.unconfirmed.size() == 0
        else: >-
          ${{ vars.unconfirmed.join(', ') }} cannot be reached, so the control plane there cannot be stopped. Bring the
          host back, or make certain that it stays off and name it under acknowledgeUnreachable.
      - that: steps.before.planes.size() > 0
        else: >-
          No kubelet on the hosts of ${{ inputs.cluster }} runs a control plane from manifests. If the API servers are
          on other hosts, name them in the inventory under after.kubeApiserver. If something else runs them, stop them,
          use etcd-recover, and start them again.
      - that: steps.before.obstacles.size() == 0
        else: ${{ steps.before.obstacles.join(' ') }} Nothing was changed.
  - id: choice
    uses: recover.choose
    with:
      survey: ${{ steps.survey }}
      way: ${{ inputs.way }}
      host: '${{ inputs.way == "survivor" ? "" : inputs.snapshotHost }}'
      path: '${{ inputs.way == "survivor" ? "" : inputs.snapshotPath }}'
      acknowledgeUnreachable: ${{ inputs.acknowledgeUnreachable }}
      planes: ${{ steps.before.planes }}
  - name: something has to be restored
    assert:
      - that: steps.choice.way != "start"
        else: >-
          Nothing has to be lost: ${{ steps.survey.because }} Use etcd-recover, which starts the members again. The API
          servers then find them by themselves. To restore anyway, set way.
  - id: plan
    uses: recover.plan
    with:
      choice: ${{ steps.choice }}
  - set: # A named snapshot is verified before the question in any case.
      asksFirst: ${{ steps.choice.way == "survivor" || !inputs.prepare && !steps.choice.named || steps.plan.hosts.size() == 0 }}
      revision: 0
      lostRevisions: 0
      lost: ''
      alarm: ''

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
      - id: back
        call: kubernetes.start-control-plane
        with:
          before: ${{ steps.before }}
          revision: ${{ vars.revision }}
    always:
      - name: tell people how it ended
        notify:
          message: 'The restore of the control plane of ${{ inputs.cluster }} ended: ${{ outcome }}.'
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
  lostRevisions: ${{ vars.lostRevisions }} # -1 if nobody can know the number. `lost` has the reason.
  alarm: ${{ vars.alarm }}
  lostObjects: ${{ steps.back.lost.objects }}
  moreObjects: ${{ steps.back.lost.more }}
  revivedObjects: '${{ has(steps.back.lost.revived) ? steps.back.lost.revived : [] }}'
  moreRevived: '${{ has(steps.back.lost.moreRevived) ? steps.back.lost.moreRevived : 0 }}'
  unknownPods: ${{ steps.back.unknown.pods }}
  otherNodes: '${{ steps.back.unknown.why == "" ? steps.back.unknown.nodes : ["(unknown)"] }}'
  notKnown: >-
    ${{ (steps.back.running.unknown + [steps.back.lost.why, steps.back.unknown.why, steps.before.unreachable.size() == 0 ? '' :
    'More may be lost: the data on ' + steps.before.unreachable.join(', ') + ' could not be read.'])
    .filter(why, why != '') }}
  formerData: ${{ steps.back.lost.from }}
  apiServers: ${{ steps.back.complete.hosts.map(h, h.ready, h.host) }}
