# yaml-language-server: $schema=../docs/runbook.schema.json
runbook: 1
name: etcd-restore-over
title: Replace a cluster that serves the wrong data
situation: The cluster has lost writes or has split
description: |
  This is etcd-recover for a cluster that is serving, even a healthy one. The run proposes the member or backup that has
  the lost writes, or the one that you name, and asks once. It cannot be approved in advance. It then backs up and stops
  every cluster that is serving, and restores all members. The old data is moved aside.
quorum: lost
inputs:
  cluster: { type: cluster, description: The cluster to restore }
  way:
    type: enum
    values: [recommended, survivor, snapshot]
    default: recommended
    description: 'The source of the data. Default: the copy that has the lost writes'
  host: { type: string, pick: host, default: '', description: A member's host whose data to keep }
  snapshotHost: { type: string, default: '', description: 'The host of a snapshot to restore, @BUCKET or @worker' }
  snapshotPath: { type: string, default: '', description: Path of the snapshot on that host }
  acknowledgeUnreachable:
    type: list
    repeatable: false
    pick: host
    default: []
    description: Unreachable hosts. Listing one confirms that etcd will never start there with its old data
  keepLeases: { type: boolean, default: false, description: 'Restore leases as they are, so that old locks can return' }
  stable: { type: duration, default: 10s, description: How long the restored cluster must stay healthy }

checks:
  - id: decided
    call: etcd.decide-recovery
    with:
      accepts: serving
      way: ${{ inputs.way }}
      host: ${{ inputs.host }}
      snapshotHost: ${{ inputs.snapshotHost }}
      snapshotPath: ${{ inputs.snapshotPath }}
      acknowledgeUnreachable: ${{ inputs.acknowledgeUnreachable }}
      keepLeases: ${{ inputs.keepLeases }}

steps:
  - id: recovered
    call: etcd.recover
    with: { decision: '${{ steps.decided }}', stable: '${{ inputs.stable }}' }

outputs:
  summary: ${{ steps.recovered.summary }}
  highlights: [patroni, lostObjects, revivedObjects, unknownPods]
  warning: ${{ steps.recovered.result.warning }}
  way: ${{ steps.recovered.result.way }}
  source: ${{ steps.recovered.result.source }}
  restoredRevision: ${{ steps.recovered.result.revision }}
  replacedBackups: ${{ steps.recovered.result.saved }}
  clusterId: ${{ steps.recovered.after.clusterId }}
  endpointsBefore: ${{ steps.recovered.plan.endpointsBefore }}
  endpoints: ${{ steps.recovered.plan.endpoints }}
  patroni: ${{ steps.recovered.result.patroni }}
  lostObjects: ${{ steps.recovered.result.kubernetes.lostObjects }}
  revivedObjects: ${{ steps.recovered.result.kubernetes.revivedObjects }}
  unknownPods: ${{ steps.recovered.result.kubernetes.unknownPods }}
  notKnown: ${{ steps.recovered.result.kubernetes.notKnown }}
  todo: ${{ steps.recovered.result.todo }}
