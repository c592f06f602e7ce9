# yaml-language-server: $schema=../docs/runbook.schema.json
runbook: 1
name: etcd-restore-snapshot
title: Restore a cluster from a snapshot after quorum loss
situation: The cluster has lost quorum
description: |
  This is etcd-recover with a snapshot as its source, for a cluster that has permanently lost quorum. All writes made
  after the snapshot are lost. Unless you specify a snapshot, the run also applies the changes from the continuous
  backup. A snapshot that you specify can come from any tool and can be compressed.
quorum: lost
inputs:
  cluster: { type: cluster, description: The cluster to restore }
  snapshotHost:
    { type: string, default: '', description: 'Snapshot host, @BUCKET or @worker. Default: the latest backup' }
  snapshotPath: { type: string, default: '', description: Path of the snapshot on that host }
  otherNames:
    type: boolean
    repeatable: false
    default: false
    description: Accept a snapshot whose members are not in the inventory
  acknowledgeUnreachable:
    type: list
    repeatable: false
    pick: host
    default: []
    description: Unreachable hosts. Listing one confirms that etcd will never start there with its old data
  bump:
    type: integer
    default: 1000000000
    min: 0
    description: Minimum revision bump. Increased if more writes may have occurred. Set to 0 to keep the revision
  keys: { type: integer, default: -1, description: 'Expected key count, to override the manifest. -1 if unknown' }
  approved: { type: boolean, default: false, repeatable: false, description: Approve the data loss in advance }
  compare: { type: boolean, default: false, description: Has no effect. The question always compares the methods }
  keepLeases: { type: boolean, default: false, description: 'Restore leases as they are, so that old locks can return' }
  stable: { type: duration, default: 10s, description: How long the restored members must stay healthy }

checks:
  - id: decided
    call: etcd.decide-recovery
    with:
      way: snapshot
      otherNames: '${{ inputs.otherNames ? "accept" : "refuse" }}'
      snapshotHost: ${{ inputs.snapshotHost }}
      snapshotPath: ${{ inputs.snapshotPath }}
      acknowledgeUnreachable: ${{ inputs.acknowledgeUnreachable }}
      bump: ${{ inputs.bump }}
      keys: ${{ inputs.keys }}
      approved: ${{ inputs.approved }}
      keepLeases: ${{ inputs.keepLeases }}

steps:
  - id: recovered
    call: etcd.recover
    with: { decision: '${{ steps.decided }}', stable: '${{ inputs.stable }}' }

outputs:
  summary: ${{ steps.recovered.summary }}
  highlights: [lost, patroni, lostObjects, revivedObjects, unknownPods]
  warning: ${{ steps.recovered.result.warning }}
  snapshot: ${{ steps.recovered.result.source }}
  snapshotRevision: ${{ steps.recovered.result.revision }}
  snapshotTakenAt: ${{ steps.recovered.result.takenAt }}
  wholeUntil: ${{ steps.recovered.decision.restore.point.wholeUntil }}
  lostAfterRevision: ${{ steps.recovered.result.revision }}
  knownRevision: ${{ steps.recovered.result.knownRevision }}
  lost: ${{ steps.recovered.result.lost }}
  lostRevisions: ${{ steps.recovered.result.lostCount }} # -1 if unknown. `lost` gives the reason.
  alarm: ${{ steps.recovered.result.alarm }}
  clusterIdBefore: ${{ steps.recovered.decision.restore.formerId }}
  clusterId: ${{ steps.recovered.after.clusterId }}
  revision: ${{ steps.recovered.after.revision }}
  hash: ${{ steps.recovered.after.hash }}
  agree: ${{ steps.recovered.after.agree }}
  members: ${{ steps.recovered.plan.seats.map(s, s.member + " on " + s.host) }}
  left: ${{ steps.recovered.plan.left }}
  backup: ${{ steps.recovered.result.backup }}
  backupHost: ${{ steps.recovered.result.backupHost }}
  endpointsBefore: ${{ steps.recovered.plan.endpointsBefore }}
  endpoints: ${{ steps.recovered.plan.endpoints }}
  patroni: ${{ steps.recovered.result.patroni }}
  lostObjects: ${{ steps.recovered.result.kubernetes.lostObjects }}
  revivedObjects: ${{ steps.recovered.result.kubernetes.revivedObjects }}
  unknownPods: ${{ steps.recovered.result.kubernetes.unknownPods }}
  notKnown: ${{ steps.recovered.result.kubernetes.notKnown }}
  todo: ${{ steps.recovered.result.todo }}
