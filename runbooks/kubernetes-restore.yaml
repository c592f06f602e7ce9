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
    default: []
    description: >-
      Hosts that cannot be reached. Naming one confirms that etcd and the API server never start there again with their
      old data
  approved: { type: boolean, default: false, description: 'The restore was approved, such as in etcd-restore-to-time' }
  prepare: { type: boolean, default: true, description: 'Restore a snapshot beside the data before the question' }
  stable: { type: duration, default: 10s, description: How long etcd and the control plane must stay healthy }
with:
  host: ${{ host }}
  hosts: ${{ steps.before.planes }}

checks:
  - parallel:
      - id: survey
        uses: recover.survey
      - id: before
        uses: kubernetes.inspect
        with: { etcd: true }
        allowProblems: true
  - set:
      unconfirmed: ${{ steps.before.unreachable.filter(h, !(h in inputs.acknowledgeUnreachable)) }}
      # An earlier run may have restored etcd and ended before it started the control plane.
      way: >-
        ${{ !steps.survey.lost ? 'none' : inputs.way != 'recommended' ? inputs.way :
        inputs.snapshotPath != '' ? 'snapshot' : steps.survey.recommend }}
      missing: ${{ [""].take(0) }}
      host: ${{ inputs.snapshotHost }}
      path: ${{ inputs.snapshotPath }}
      state: ''
  - name: the control plane can be stopped and started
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
  - name: there is something to restore from
    if: steps.survey.lost
    assert:
      - that: inputs.way != "recommended" || steps.survey.mendFirst == ""
        else: ${{ steps.survey.mendFirst }}
      - that: vars.way != "start"
        else: >-
          Nothing has to be lost: ${{ steps.survey.because }} Use etcd-recover, which starts the members again. The API
          servers then find them by themselves. To restore anyway, set way.
      - that: vars.way != "none"
        else: >-
          ${{ inputs.cluster }} cannot be restored, because no usable data or backup was found:
          ${{ steps.survey.because }} ${{ steps.survey.unknown.join(' ') }}
      - that: (inputs.snapshotPath == "") == (inputs.snapshotHost == "")
        else: Set both snapshotHost and snapshotPath, or neither.
      - that: vars.way != "snapshot" || inputs.snapshotPath != "" || steps.survey.snapshot.possible
        else: ${{ steps.survey.snapshot.loses }}
      - that: vars.way != "survivor" || steps.survey.hosts.exists(h, h.member != "" && h.data == "there")
        else: ${{ steps.survey.survivor.loses }}

steps:
  - phase: Agree on the restore
    onFailure: fail
  - id: agree
    if: steps.survey.lost
    steps:
      - id: plan
        name: every member can be restored
        uses: recover.plan
        with:
          acknowledgeUnreachable: ${{ inputs.acknowledgeUnreachable }}
          snapshotHost: >-
            ${{ vars.way != "snapshot" ? "" :
            inputs.snapshotPath != "" ? inputs.snapshotHost : steps.survey.snapshot.host }}
          snapshotPath: >-
            ${{ vars.way != "snapshot" ? "" :
            inputs.snapshotPath != "" ? inputs.snapshotPath : steps.survey.snapshot.path }}
          survivor: '${{ vars.way == "survivor" ? steps.survey.survivor.host : "" }}'
      - set:
          missing: ${{ steps.plan.left }}
          unknown: ${{ steps.plan.snapshotUnknown }}
          revisionKept: '${{ vars.way == "survivor" ? steps.survey.survivor.revision : steps.survey.snapshot.revision }}'
          bare: ${{ steps.plan.seats.map(s, !(s.host in steps.before.planes), s.host) }}
      - id: prepared
        name: restore the snapshot beside the data
        if: >- # The survey has verified the newest backup. A named snapshot is verified here in any case.
          vars.way == "snapshot" && steps.plan.seats.size() > 0 &&
          (inputs.prepare && !inputs.approved || inputs.snapshotPath != "")
        steps:
          - if: inputs.snapshotPath == ""
            set:
              host: ${{ steps.survey.snapshot.host }}
              path: ${{ steps.survey.snapshot.path }}
          - if: inputs.snapshotPath == "" && steps.survey.point.path != ""
            steps:
              - id: made
                call: etcd.prepare-snapshot
                with:
                  host: ${{ steps.plan.hosts.filter(h, !(h in steps.plan.newPrograms))[0] }}
                  clusterId: ${{ steps.survey.point.clusterId }}
                onFailure: rollback
              - set:
                  host: ${{ steps.made.host }}
                  path: ${{ steps.made.path }}
                  state: ${{ steps.made.point.text }}
          - id: ahead
            call: etcd.stage-restore
            with:
              snapshotHost: ${{ vars.host }}
              snapshotPath: ${{ vars.path }}
              hosts: ${{ steps.plan.hosts }}
              newPrograms: ${{ steps.plan.newPrograms }}
              at: ${{ steps.plan.at }}
              initialCluster: ${{ steps.plan.initialCluster }}
              known: ${{ [steps.survey.knownRevision, steps.survey.knownIndex].max() }}
            onFailure: rollback
          - set:
              unknown: ${{ steps.ahead.sent.unknown }}
              revisionKept: ${{ steps.ahead.revision }}
      - id: consent
        name: 'restore the control plane (way: ${{ vars.way }})'
        onFailure: rollback
        always:
          - if: outcome in ["aborted", "cancelled"] && vars.way == "snapshot"
            uses: snapshot.discard
            with:
              hosts: ${{ steps.plan.hosts }}
        approve:
          inAdvance: inputs.approved
          covers:
            harm: data-loss
            source: >-
              ${{ vars.way == "survivor" ? steps.survey.survivor.host : vars.path != "" ? vars.host + ":" + vars.path :
              steps.survey.snapshot.host + ":" + steps.survey.snapshot.path }}
            revision: ${{ vars.revisionKept }}
            knownRevision: '${{ steps.survey.whyRevisionUnknown == "" ? steps.survey.knownRevision : -1 }}'
          message: >
            ${{ steps.survey.summary }}


            **Way: ${{ vars.way }}.** ${{ vars.way == 'survivor' || inputs.snapshotPath == '' ?
            steps.survey.losesBy[vars.way] : 'Everything is lost that was written after the snapshot ' +
            inputs.snapshotHost + ':' + inputs.snapshotPath + '.' }} Objects that were deleted after the restored state
            exist again. ${{ vars.state }} ${{ vars.unknown.join(' ') }}


            **The members will be** ${{ steps.plan.outlook }}${{ vars.bare.size() == 0 ? '' :
            ' No API server runs on ' + vars.bare.join(', ') + '.' }}


            **The control plane stops** on ${{ steps.before.planes.join(', ') }} until etcd is back. Pods continue to
            run, but nothing replaces one that fails. Afterwards, kubelets end the pods that were created later than the
            restored state. The run names them and the objects.


            Hosts that you confirm are off:
            ${{ inputs.acknowledgeUnreachable.size() == 0 ? 'none' : inputs.acknowledgeUnreachable.join(', ') }}.
      - if: '!inputs.approved'
        call: etcd.still-lost
        with:
          hosts: ${{ steps.survey.hosts.map(h, h.reachable && (h.member != "" || h.data == "there"), h.host) }}
          clusterId: ${{ steps.survey.clusterId }}
          knownIndex: ${{ steps.survey.knownIndex }}

  - phase: Stop the control plane, restore etcd, and start it again
  - steps:
      # Controllers stop first. With a part of the API servers, they would take nodes for dead and move their pods.
      - id: stopControllers
        if: steps.survey.lost
        call: kubernetes.stop-everywhere
        with: { what: controllers and scheduler, components: [kube-controller-manager, kube-scheduler] }
      - id: stopServers
        if: steps.survey.lost
        call: kubernetes.stop-everywhere
        with: { what: the API server, components: [kube-apiserver] }
      - set: { revision: 0, lostRevisions: 0, lost: '', alarm: '' }
      - id: fromSurvivor
        if: vars.way == "survivor"
        steps:
          - id: survivor
            call: etcd-restore-survivor
            with:
              acknowledgeUnreachable: ${{ inputs.acknowledgeUnreachable }}
              approved: true
              stable: ${{ inputs.stable }}
          - set:
              revision: ${{ steps.survivor.revisionOfSurvivor }}
              lostRevisions: ${{ steps.survivor.entriesLost }}
              lost: ${{ steps.survivor.lost }}
      - id: fromSnapshot
        if: vars.way == "snapshot"
        steps:
          - id: snapshot
            call: etcd-restore-snapshot
            with:
              snapshotHost: ${{ vars.host }}
              snapshotPath: ${{ vars.path }}
              acknowledgeUnreachable: ${{ inputs.acknowledgeUnreachable }}
              approved: true
              stable: ${{ inputs.stable }}
          - set:
              revision: ${{ steps.snapshot.snapshotRevision }}
              lostRevisions: ${{ steps.snapshot.lostRevisions }}
              lost: ${{ steps.snapshot.lost }}
              alarm: ${{ steps.snapshot.alarm }}
      - id: running # Kubelets end unknown pods once they reach an API server, so this is the last moment to see them.
        uses: kubernetes.pods
      - id: startServers
        call: kubernetes.start-everywhere
        with: { what: the API server, components: [kube-apiserver] }
      - id: ready
        name: the API servers are ready
        gate: kubernetes.inspect
        until: gate.apiServersReady && !gate.unreachable.exists(h, h in steps.before.planes)
        timeout: 10m
        else: >-
          etcd is restored, but not every API server is known to be ready. See its log on the host: crictl logs, or
          /var/log/pods.
      - id: startControllers # Each of them begins with an empty memory.
        call: kubernetes.start-everywhere
        with: { what: controllers and scheduler, components: [kube-controller-manager, kube-scheduler] }
      - id: kubelets
        forEach: steps.before.kubelets
        as: host
        steps:
          - uses: kubernetes.kubelet.restart
      - id: complete
        name: the control plane is complete, and stays so
        gate: kubernetes.inspect
        until: gate.complete && !gate.unreachable.exists(h, h in steps.before.planes)
        stable: ${{ inputs.stable }}
        timeout: 10m
        else: The API servers were ready, but the control plane is not known to be complete.
    always:
      - name: tell people how it ended
        notify:
          message: 'The restore of the control plane of ${{ inputs.cluster }} ended: ${{ outcome }}.'

  - phase: Find out what was lost # The control plane works again, so the report can take its time.
  - id: lost
    uses: kubernetes.lost
    with:
      revision: ${{ vars.revision }}
  - id: unknown
    uses: kubernetes.pods.unknown
    with:
      host: ${{ steps.complete.hosts.filter(h, h.ready)[0].host }}
      pods: ${{ steps.running.pods }}
      looked: ${{ steps.running.nodes }}
      lost: ${{ steps.before.unreachable }}
  - id: after
    uses: etcd.inspect
    with: { hash: false }

outputs:
  way: ${{ vars.way }}
  members: ${{ steps.after.members.map(m, m.name + " on " + m.host) }}
  margin: ${{ steps.after.margin }}
  missingMembers: ${{ vars.missing }}
  restoredRevision: ${{ vars.revision }}
  lost: ${{ vars.lost }}
  lostRevisions: ${{ vars.lostRevisions }} # -1 if nobody can know the number. `lost` has the reason.
  alarm: ${{ vars.alarm }}
  lostObjects: ${{ steps.lost.objects }}
  moreObjects: ${{ steps.lost.more }}
  revivedObjects: '${{ has(steps.lost.revived) ? steps.lost.revived : [] }}'
  moreRevived: '${{ has(steps.lost.moreRevived) ? steps.lost.moreRevived : 0 }}'
  unknownPods: ${{ steps.unknown.pods }}
  otherNodes: '${{ steps.unknown.why == "" ? steps.unknown.nodes : ["(unknown)"] }}'
  notKnown: >-
    ${{ (steps.running.unknown + [steps.lost.why, steps.unknown.why, steps.before.unreachable.size() == 0 ? '' :
    'More may be lost: the data on ' + steps.before.unreachable.join(', ') + ' could not be read.'])
    .filter(why, why != '') }}
  formerData: ${{ steps.lost.from }}
  apiServers: ${{ steps.complete.hosts.map(h, h.ready, h.host) }}
