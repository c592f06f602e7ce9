# yaml-language-server: $schema=../docs/runbook.schema.json
runbook: 1
name: etcd-restore-snapshot
title: Restore a cluster from a snapshot after quorum loss
situation: The cluster has lost quorum
description: |
  Use this for a cluster that has permanently lost quorum. The run stops all reachable old members, prevents them from
  starting and moves their data aside without deleting it. It then restores all members from the same snapshot. The
  cluster gets a new ID, so no old member can join it. The revision is bumped so that clients never see it go backwards.
  If a host's etcd is too old for that, the run asks first.
  All writes made after the snapshot are lost. The run shows the number of lost writes, or explains why that number
  is unknown, and asks for approval. It stages the restored data on the hosts while you read, or beforehand if
  the snapshot has no manifest. A rejection removes the staged data. Afterwards, restart all clients that watch
  the cluster, such as kube-apiserver and controllers. Unless you specify a snapshot, the run also applies the changes
  from the continuous backup. A snapshot that you specify can come from any tool and can be compressed.
quorum: lost
inputs:
  cluster: { type: cluster, description: The cluster to restore }
  snapshotHost:
    { type: string, default: '', description: 'Snapshot host, @BUCKET or @worker. Default: the latest backup' }
  snapshotPath: { type: string, default: '', description: Path of the snapshot on that host }
  otherNames: { type: boolean, default: false, description: Accept a snapshot whose members are not in the inventory }
  acknowledgeUnreachable:
    type: list
    pick: host
    default: []
    description: Unreachable hosts. Listing one confirms that etcd will never start there with its old data
  bump:
    type: integer
    default: 1000000000
    min: 0
    description: Minimum revision bump. Increased if more writes may have occurred. Set to 0 to keep the revision
  keys: { type: integer, default: -1, description: 'Expected key count, to override the manifest. -1 if unknown' }
  approved: { type: boolean, default: false, description: Approve the data loss in advance }
  compare: { type: boolean, default: false, description: Also show how much data the other methods would lose }
  keepLeases: { type: boolean, default: false, description: 'Restore leases as they are, so that old locks can return' }
  stable: { type: duration, default: 10s, description: How long the restored members must stay healthy }
with:
  choice: ${{ steps.choice }}
  plan: ${{ steps.plan }}

checks:
  - id: survey
    call: etcd.quorum-lost
    with:
      verify: '${{ inputs.snapshotPath == "" ? 1 : 0 }}'
      defer: '${{ inputs.approved ? "nothing" : "all" }}'
  - id: choice
    uses: recover.choose
    with:
      survey: ${{ steps.survey }}
      keepLeases: ${{ inputs.keepLeases }}
      way: snapshot
      host: ${{ inputs.snapshotHost }}
      path: ${{ inputs.snapshotPath }}
      otherNames: ${{ inputs.otherNames }}
      acknowledgeUnreachable: ${{ inputs.acknowledgeUnreachable }}
      bump: ${{ inputs.bump }}
      keys: ${{ inputs.keys }}
      compare: ${{ inputs.compare }}
  - id: plan
    uses: recover.plan
    with:
      choice: ${{ steps.choice }}

steps:
  - phase: Stage the snapshot and ask for approval
    onFailure: rollback
  - id: prepared
    call: etcd.prepare-restore
    with:
      approved: ${{ inputs.approved }}

  - phase: Replace the old members
  - id: replaced
    call: etcd.replace-cluster
    with:
      restore: ${{ steps.prepared.restore }}
      withData: ${{ steps.prepared.withData }}
      stable: ${{ inputs.stable }}
  - id: after
    gate: etcd.inspect
    with: { recent: true }
    until: gate.leader != ""

outputs:
  snapshot: ${{ steps.prepared.restore.loss.source }}
  snapshotRevision: ${{ steps.prepared.restore.loss.revision }}
  snapshotTakenAt: ${{ steps.prepared.restore.takenAt }}
  wholeUntil: ${{ steps.prepared.restore.point.wholeUntil }}
  lostAfterRevision: ${{ steps.prepared.restore.loss.revision }}
  knownRevision: ${{ steps.prepared.choice.survey.knownRevision }}
  lost: ${{ steps.prepared.restore.lost }}
  lostRevisions: ${{ steps.prepared.restore.lostRevisions }} # -1 if unknown. `lost` gives the reason.
  alarm: ${{ steps.replaced.alarm }}
  clusterIdBefore: ${{ steps.survey.clusterId }}
  clusterId: ${{ steps.after.clusterId }}
  revision: ${{ steps.after.revision }}
  hash: ${{ steps.after.hash }}
  agree: ${{ steps.after.agree }}
  members: ${{ steps.plan.seats.map(s, s.member + " on " + s.host) }}
  left: ${{ steps.plan.left }}
  backup: ${{ steps.replaced.backup.path }}
  backupHost: ${{ steps.replaced.backup.host }}
  endpointsBefore: ${{ steps.plan.endpointsBefore }}
  endpoints: ${{ steps.plan.endpoints }}
  patroni: ${{ steps.replaced.patroni }}
