# yaml-language-server: $schema=../docs/runbook.schema.json
runbook: 1
name: kubernetes-restore
title: Restore the Kubernetes control plane
situation: The Kubernetes control plane is lost
description: |
  This is etcd-recover for a Kubernetes control plane that runs as static pods, as set up by kubeadm. It always restores,
  refuses unless it can stop and start every component that it reaches, and can be approved in advance. Pods keep running
  throughout. It lists the objects that were lost, the deleted objects that have reappeared, and the running pods that
  are unknown to the restored cluster. If an earlier run left the control plane stopped, this run starts it again.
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
    repeatable: false
    pick: host
    default: []
    description: >-
      Unreachable hosts. By listing a host, you confirm that etcd and the API server will never start there with their
      old data
  approved: { type: boolean, default: false, repeatable: false, description: Approve the data loss in advance }
  prepare: { type: boolean, default: true, description: Stop any survivor and stage the data before approval }
  keepLeases: { type: boolean, default: false, description: 'Restore leases as they are, so that old locks can return' }
  stable: { type: duration, default: 10s, description: How long etcd and the control plane must stay healthy }

checks:
  - id: decided
    call: etcd.decide-recovery
    with:
      accepts: kubernetes
      snapshotHost: '${{ inputs.way == "survivor" ? "" : inputs.snapshotHost }}'
      snapshotPath: '${{ inputs.way == "survivor" ? "" : inputs.snapshotPath }}'
      way: ${{ inputs.way }}
      acknowledgeUnreachable: ${{ inputs.acknowledgeUnreachable }}
      approved: ${{ inputs.approved }}
      prepare: ${{ inputs.prepare }}
      keepLeases: ${{ inputs.keepLeases }}

steps:
  - id: recovered
    call: etcd.recover
    with: { decision: '${{ steps.decided }}', stable: '${{ inputs.stable }}' }
    always:
      - name: report the outcome
        notify:
          message: 'Control plane restore of ${{ inputs.cluster }} finished: ${{ outcome }}.'

outputs:
  summary: ${{ steps.recovered.summary }}
  highlights: [lost, patroni, lostObjects, revivedObjects, unknownPods]
  warning: ${{ steps.recovered.result.warning }}
  way: ${{ steps.recovered.result.way }}
  members: ${{ steps.recovered.after.members.map(m, m.name + " on " + m.host) }}
  margin: ${{ steps.recovered.after.margin }}
  missingMembers: ${{ steps.recovered.plan.left }}
  restoredRevision: ${{ steps.recovered.result.revision }}
  lost: ${{ steps.recovered.result.lost }}
  lostRevisions: ${{ steps.recovered.result.lostCount }} # -1 if unknown. `lost` gives the reason.
  alarm: ${{ steps.recovered.result.alarm }}
  lostObjects: ${{ steps.recovered.result.kubernetes.lostObjects }}
  moreObjects: ${{ steps.recovered.result.kubernetes.moreObjects }}
  revivedObjects: ${{ steps.recovered.result.kubernetes.revivedObjects }}
  moreRevived: ${{ steps.recovered.result.kubernetes.moreRevived }}
  unknownPods: ${{ steps.recovered.result.kubernetes.unknownPods }}
  otherNodes: ${{ steps.recovered.result.kubernetes.otherNodes }}
  notKnown: ${{ steps.recovered.result.kubernetes.notKnown }}
  formerData: ${{ steps.recovered.result.kubernetes.formerData }}
  apiServers: ${{ steps.recovered.result.kubernetes.apiServers }}
  endpointsBefore: ${{ steps.recovered.plan.endpointsBefore }}
  endpoints: ${{ steps.recovered.plan.endpoints }}
  patroni: ${{ steps.recovered.result.patroni }}
  todo: ${{ steps.recovered.result.todo }}
