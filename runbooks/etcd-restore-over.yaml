# yaml-language-server: $schema=../docs/runbook.schema.json
runbook: 1
name: etcd-restore-over
title: Replace a cluster that serves the wrong data
situation: The cluster has lost writes or has split
description: |
  Use this when members are serving, but started empty or from old data, or have formed separate clusters. The run
  proposes the member or backup that has the lost writes, names the copies that it gives up, and asks once. It cannot be
  approved in advance. It then backs up and stops every cluster that is serving, and restores all members as
  etcd-recover does, or as kubernetes-restore does on a Kubernetes control plane. The old data is moved aside.
quorum: lost
inputs:
  cluster: { type: cluster, description: The cluster to restore }
  way:
    type: enum
    values: [recommended, survivor, snapshot]
    default: recommended
    description: 'The source of the data. Default: whichever has more of the lost writes'
  host: { type: string, pick: host, default: '', description: A member's host whose data to keep }
  snapshotHost: { type: string, default: '', description: 'The host of a snapshot to restore, @BUCKET or @worker' }
  snapshotPath: { type: string, default: '', description: Path of the snapshot on that host }
  acknowledgeUnreachable:
    type: list
    pick: host
    default: []
    description: Unreachable hosts. Listing one confirms that etcd will never start there with its old data
  keepLeases: { type: boolean, default: false, description: 'Restore leases as they are, so that old locks can return' }
  stable: { type: duration, default: 10s, description: How long the restored cluster must stay healthy }
with:
  choice: ${{ steps.choice }}
  plan: ${{ steps.plan }}
  stable: ${{ inputs.stable }}

checks:
  - parallel:
      - id: survey
        uses: recover.survey
      - id: plane
        uses: kubernetes.inspect
        with: { etcd: true }
        allowProblems: true
  - name: the cluster can be replaced
    assert:
      - that: inputs.host == "" || inputs.snapshotHost + inputs.snapshotPath == "" && inputs.way != "snapshot"
        else: Set either host or a snapshot, not both.
      - that: steps.survey.verdict == "no"
        else: ${{ inputs.cluster }} is not known to be serving. ${{ steps.survey.why }} Run etcd-inspect.
      - that: steps.survey.recommend != "none" || inputs.way != "recommended" || inputs.host + inputs.snapshotPath != ""
        else: >-
          No usable copy is known to have writes that ${{ inputs.cluster }} has lost. To restore anyway, set way=snapshot
          for the latest backup, or name a host or a snapshot.
      - that: steps.survey.unmounted.size() == 0
        else: >-
          The data disk is not mounted on ${{ steps.survey.unmounted.join(', ') }}, and may have the newest data. Stop
          the cluster with `quorate run etcd-force-stop -c ${{ inputs.cluster }}`, mount the disk and run etcd-inspect.
      - that: steps.survey.hosts.all(h, h.reachable || !h.answers)
        else: >-
          etcd is running on ${{ steps.survey.hosts.map(h, !h.reachable && h.answers, h.host).join(', ') }}, but SSH
          cannot reach it. Stop it there, or make the host reachable.
      - that: steps.plane.planes.size() == 0 || steps.plane.obstacles.size() == 0
        else: ${{ steps.plane.obstacles.join(' ') }} Nothing was changed.
      - that: steps.plane.planes.size() == 0 || steps.plane.unreachable.all(h, h in inputs.acknowledgeUnreachable)
        else: >-
          The control plane on ${{ steps.plane.unreachable.join(', ') }} cannot be stopped. Bring the host back online,
          or make sure that it stays off and list it under acknowledgeUnreachable.
  - id: choice
    uses: recover.choose
    with:
      survey: ${{ steps.survey }}
      keepLeases: ${{ inputs.keepLeases }}
      over: true
      way: '${{ inputs.host == "" ? inputs.way : "survivor" }}'
      host: ${{ inputs.host + inputs.snapshotHost }}
      path: ${{ inputs.snapshotPath }}
      acknowledgeUnreachable: ${{ inputs.acknowledgeUnreachable }}
      planes: ${{ steps.plane.planes }}
  - id: plan
    uses: recover.plan
    with: { choice: '${{ steps.choice }}' }
  - id: question
    uses: recover.question

steps:
  - phase: Ask for approval, then back up and stop the wrong data
    onFailure: rollback
  - call: etcd.ask-recovery
    with: { question: '${{ steps.question }}' }
  - id: stopped
    call: etcd-force-stop

  - phase: Replace the members
  - id: prepared
    call: etcd.prepare-restore
    with: { approved: true }
  - if: steps.plane.planes.size() > 0
    call: kubernetes.stop-control-plane
    with: { hosts: '${{ steps.plane.planes }}' }
  - id: replaced
    call: etcd.replace-cluster
    with:
      restore: ${{ steps.prepared.restore }}
      withData: ${{ steps.choice.oldHosts }} # A member that was failing to start may have created its directory since.
  - if: steps.plane.planes.size() > 0
    call: kubernetes.start-control-plane
    with:
      before: ${{ steps.plane }}
      revision: ${{ steps.prepared.restore.loss.revision }}
  - id: after
    gate: etcd.inspect
    with: { hash: false }
    until: gate.leader != ""

outputs:
  way: ${{ steps.choice.way }}
  source: ${{ steps.prepared.restore.loss.source }}
  restoredRevision: ${{ steps.prepared.restore.loss.revision }}
  replacedBackups: ${{ steps.stopped.backups }}
  clusterId: ${{ steps.after.clusterId }}
  endpointsBefore: ${{ steps.plan.endpointsBefore }}
  endpoints: ${{ steps.plan.endpoints }}
  patroni: ${{ steps.replaced.patroni }}
