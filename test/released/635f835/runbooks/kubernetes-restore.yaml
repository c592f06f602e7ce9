# yaml-language-server: $schema=../docs/runbook.schema.json
runbook: 1
name: kubernetes-restore
title: Restore the control plane of Kubernetes
description: |
  Use this when the etcd of a Kubernetes cluster has lost its quorum for good, and kubelets run the control
  plane from manifests, as kubeadm sets it up. The run stops controllers, schedulers and API servers on all
  hosts, so that none of them works with the former state. It restores etcd from a snapshot or from the data
  of a survivor (etcd-restore-snapshot, etcd-restore-survivor), with a revision above all former ones. Then it
  starts the API servers, waits until they are ready, starts the controllers, and restarts the kubelets. Pods
  continue to run meanwhile. At the end it names the objects that are lost, and the pods that run and that the
  restored cluster does not know. If an earlier run ended after it had stopped the control plane, this one
  starts it again.

quorum: lost

inputs:
  cluster:
    type: cluster
    description: The cluster of etcd that the control plane uses
  way:
    type: enum
    values: [recommended, survivor, snapshot]
    default: recommended
    description: 'What etcd is restored from. Default: what loses less'
  snapshotHost:
    type: string
    default: ''
    description: 'For way: snapshot, the host that has the snapshot. Default: the host of the newest sound backup'
  snapshotPath:
    type: string
    default: ''
    description: 'For way: snapshot, path of the snapshot on that host. Default: the newest sound backup'
  acknowledgeUnreachable:
    type: list
    default: []
    description: Hosts that cannot be reached. By naming them, you confirm that etcd and the API server never start there again with their old data
  stable:
    type: duration
    default: 10s
    description: How long etcd and the control plane must stay healthy

cluster: ${{ inputs.cluster }}

steps:
  # A problem found here ends the run, because nothing was changed yet.
  - name: look at etcd and at the control plane
    parallel:
      - id: survey
        uses: recover.survey
        with: { cluster: '${{ inputs.cluster }}' }
        onFailure: fail
      - id: before
        uses: kubernetes.inspect
        with: { cluster: '${{ inputs.cluster }}' }
        onFailure: fail

  - set:
      unconfirmed: '${{ steps.before.unreachable.filter(h, !(h in inputs.acknowledgeUnreachable)) }}'
      # An earlier run may have restored etcd and ended before it started the control plane.
      way: "${{ !steps.survey.lost ? 'none' : inputs.way != 'recommended' ? inputs.way : inputs.snapshotPath != '' ? 'snapshot' : steps.survey.recommend }}"

  - name: the control plane can be stopped and started
    onFailure: fail
    assert:
      - that: steps.survey.lost || steps.before.stopped.size() > 0
        else: '${{ inputs.cluster }} has not lost its quorum: ${{ steps.survey.why }} Nothing has to be restored. For a member that has failed, use etcd-replace-member.'
      - that: vars.unconfirmed.size() == 0
        else: "${{ vars.unconfirmed.join(', ') }} cannot be reached, so the control plane there cannot be stopped. Bring the host back, or make certain that it stays off and name it under acknowledgeUnreachable."
      - that: steps.before.planes.size() > 0
        else: 'No kubelet on the hosts of ${{ inputs.cluster }} runs a control plane from manifests. If the API servers are on other hosts, name them in the inventory under after.kubeApiserver. If something else runs them, stop them, use etcd-recover, and start them again.'
      - that: steps.before.obstacles.size() == 0
        else: "${{ steps.before.obstacles.join(' ') }} Nothing was changed."

  - name: there is something to restore from
    if: steps.survey.lost
    onFailure: fail
    assert:
      - that: inputs.way != "recommended" || steps.survey.mendFirst == ""
        else: '${{ steps.survey.mendFirst }}'
      - that: vars.way != "start"
        else: 'Nothing has to be lost: ${{ steps.survey.because }} Use etcd-recover, which starts the members again. The API servers then find them by themselves. To restore anyway, set way.'
      - that: vars.way != "none"
        else: "${{ inputs.cluster }} cannot be restored, because no usable data or backup was found: ${{ steps.survey.because }} ${{ steps.survey.unknown.join(' ') }}"
      - that: (inputs.snapshotPath == "") == (inputs.snapshotHost == "")
        else: 'Set both snapshotHost and snapshotPath, or neither.'
      - that: vars.way != "snapshot" || inputs.snapshotPath != "" || steps.survey.snapshot.possible
        else: '${{ steps.survey.snapshot.loses }}'
      - that: vars.way != "survivor" || steps.survey.hosts.exists(h, h.member != "" && h.data == "there")
        else: '${{ steps.survey.survivor.loses }}'

  - name: every member can get a host
    if: steps.survey.lost
    uses: recover.plan
    with: { cluster: '${{ inputs.cluster }}', acknowledgeUnreachable: '${{ inputs.acknowledgeUnreachable }}' }
    onFailure: fail

  - id: consent
    if: steps.survey.lost
    name: 'restore the control plane (way: ${{ vars.way }})'
    approve:
      message: |
        ${{ steps.survey.summary }}

        **Way: ${{ vars.way }}.** ${{ vars.way == 'survivor' ? steps.survey.survivor.loses : inputs.snapshotPath == '' ? steps.survey.snapshot.loses : 'Everything is lost that was written after the snapshot ' + inputs.snapshotHost + ':' + inputs.snapshotPath + '.' }}

        **The control plane stops** on ${{ steps.before.planes.join(', ') }} until etcd is back. Pods continue to run, but nothing replaces one that fails. Afterwards, kubelets end the pods that were created later than the restored state. The run names them and the lost objects.

        Hosts that you confirm are off: ${{ inputs.acknowledgeUnreachable.size() == 0 ? 'none' : inputs.acknowledgeUnreachable.join(', ') }}.

  - name: restore ${{ inputs.cluster }}
    steps:
      # Controllers stop first. With a part of the API servers, they would take nodes for dead and move their pods.
      - id: stopControllers
        name: stop controllers and schedulers
        if: steps.survey.lost
        forEach: steps.before.planes
        as: host
        maxParallel: 10
        steps:
          - name: '${{ host }}: stop controllers and scheduler'
            uses: kubernetes.stop
            with:
              cluster: '${{ inputs.cluster }}'
              host: '${{ host }}'
              components: [kube-controller-manager, kube-scheduler]
            undo:
              - name: '${{ host }}: start controllers and scheduler again'
                uses: kubernetes.start
                with:
                  cluster: '${{ inputs.cluster }}'
                  host: '${{ host }}'
                  components: [kube-controller-manager, kube-scheduler]

      - id: stopServers
        name: stop the API servers
        if: steps.survey.lost
        forEach: steps.before.planes
        as: host
        maxParallel: 10
        steps:
          - name: '${{ host }}: stop the API server'
            uses: kubernetes.stop
            with: { cluster: '${{ inputs.cluster }}', host: '${{ host }}', components: [kube-apiserver] }
            undo:
              - name: '${{ host }}: start the API server again'
                uses: kubernetes.start
                with: { cluster: '${{ inputs.cluster }}', host: '${{ host }}', components: [kube-apiserver] }

      - set: { revision: 0, lostRevisions: 0 }

      - id: fromSurvivor
        name: restore etcd from the data of a survivor
        if: vars.way == "survivor"
        steps:
          - id: survivor
            call: etcd-restore-survivor
            with:
              cluster: '${{ inputs.cluster }}'
              acknowledgeUnreachable: '${{ inputs.acknowledgeUnreachable }}'
              approved: true
              stable: '${{ inputs.stable }}'
          - set:
              revision: '${{ steps.survivor.revisionOfSurvivor }}'
              lostRevisions: '${{ steps.survivor.entriesLost }}'

      - id: fromSnapshot
        name: restore etcd from a snapshot
        if: vars.way == "snapshot"
        steps:
          - id: snapshot
            call: etcd-restore-snapshot
            with:
              cluster: '${{ inputs.cluster }}'
              snapshotHost: '${{ inputs.snapshotHost }}'
              snapshotPath: '${{ inputs.snapshotPath }}'
              acknowledgeUnreachable: '${{ inputs.acknowledgeUnreachable }}'
              approved: true
              stable: '${{ inputs.stable }}'
          - set:
              revision: '${{ steps.snapshot.snapshotRevision }}'
              lostRevisions: '${{ steps.snapshot.lostRevisions }}'

      # Kubelets end unknown pods as soon as they reach an API server, so this is the last moment to see them.
      - id: running
        uses: kubernetes.pods
        with: { cluster: '${{ inputs.cluster }}' }

      - id: startServers
        name: start the API servers
        forEach: steps.before.planes
        as: host
        maxParallel: 10
        steps:
          - name: '${{ host }}: start the API server'
            uses: kubernetes.start
            with: { cluster: '${{ inputs.cluster }}', host: '${{ host }}', components: [kube-apiserver] }

      - id: ready
        name: the API servers are ready
        gate: kubernetes.inspect
        with: { cluster: '${{ inputs.cluster }}' }
        until: gate.apiServersReady
        every: 1s
        timeout: 10m
        else: 'etcd is restored, but not every API server became ready. See its log on the host: crictl logs, or /var/log/pods.'

      # Each of them begins with an empty memory.
      - id: startControllers
        name: start controllers and schedulers
        forEach: steps.before.planes
        as: host
        maxParallel: 10
        steps:
          - name: '${{ host }}: start controllers and scheduler'
            uses: kubernetes.start
            with:
              cluster: '${{ inputs.cluster }}'
              host: '${{ host }}'
              components: [kube-controller-manager, kube-scheduler]

      - id: kubelets
        name: restart the kubelets
        forEach: steps.before.kubelets
        as: host
        steps:
          - uses: kubernetes.kubelet.restart
            with: { cluster: '${{ inputs.cluster }}', host: '${{ host }}' }

      - id: complete
        name: the control plane is complete, and stays so
        gate: kubernetes.inspect
        with: { cluster: '${{ inputs.cluster }}' }
        until: gate.complete
        stable: ${{ inputs.stable }}
        every: 1s
        timeout: 10m
        else: 'The API servers were ready, but the control plane is not complete.'
    always:
      - name: tell people how it ended
        notify:
          message: 'The restore of the control plane of ${{ inputs.cluster }} ended: ${{ outcome }}.'

  # The control plane works again, so the report can take its time.
  - id: lost
    uses: kubernetes.lost
    with: { cluster: '${{ inputs.cluster }}', revision: '${{ vars.revision }}' }

  - id: unknown
    uses: kubernetes.pods.unknown
    with:
      cluster: '${{ inputs.cluster }}'
      host: '${{ steps.complete.hosts.filter(h, h.ready)[0].host }}'
      pods: '${{ steps.running.pods }}'
      looked: '${{ steps.running.nodes }}'

outputs:
  way: '${{ vars.way }}'
  restoredRevision: '${{ vars.revision }}'
  lostRevisions: '${{ vars.lostRevisions }}'
  lostObjects: '${{ steps.lost.objects }}'
  moreObjects: '${{ steps.lost.more }}'
  unknownPods: '${{ steps.unknown.pods }}'
  otherNodes: '${{ steps.unknown.nodes }}'
  notKnown: '${{ (steps.running.unknown + [steps.lost.why, steps.unknown.why]).filter(why, why != "") }}'
  formerData: '${{ steps.lost.from }}'
  apiServers: '${{ steps.complete.hosts.filter(h, h.ready).map(h, h.host) }}'
