# yaml-language-server: $schema=../docs/runbook.schema.json
runbook: 1
name: etcd-restore-snapshot
title: Restore a cluster without quorum from a snapshot
situation: The quorum is lost
description: |
  Use this for a cluster that has lost its quorum for good. The run stops every old member that it can reach, keeps it
  from starting, and sets its data aside without deleting it. Then it restores all members from the same snapshot. The
  cluster gets a new ID, so that no old member can join it. The run raises the revision above all revisions that clients
  can have seen, so that the revision never goes backwards for them. All writes after the snapshot are lost. The run
  shows how many, or why nobody can know, and asks. By then the snapshot is restored beside the data, so the cluster
  serves within seconds of the yes. A no removes it again. Afterwards, restart all clients that watch the cluster, such as
  kube-apiserver and controllers. Unless a snapshot is named, the run adds the changes of the continuous backup.
  A named snapshot may be of any tool, and packed.
quorum: lost
inputs:
  cluster: { type: cluster, description: The cluster to restore }
  snapshotHost: { type: string, default: '', description: 'Its host, @BUCKET or @worker. Default: newest backup' }
  snapshotPath: { type: string, default: '', description: Its path there }
  otherNames: { type: boolean, default: false, description: Accept a snapshot that names no member of the inventory }
  acknowledgeUnreachable:
    type: list
    pick: host
    default: []
    description: Hosts that cannot be reached. Naming one confirms that etcd never starts there again with its old data
  bump:
    type: integer
    default: 1000000000
    min: 0
    description: The least number to raise the revision by, more if more may have been written since. 0 keeps it
  keys: { type: integer, default: -1, description: 'Its number of keys if you know better than its manifest, else -1' }
  approved: { type: boolean, default: false, description: The requester approves the data loss in advance }
  compare: { type: boolean, default: false, description: 'The question also says what the other ways would lose' }
  stable: { type: duration, default: 10s, description: How long the restored members must stay healthy }
with:
  choice: ${{ steps.choice }}
  plan: ${{ steps.plan }}

checks:
  - id: survey
    call: etcd.quorum-lost
    with:
      verify: '${{ inputs.snapshotPath == "" ? 1 : 0 }}'
  - id: choice
    uses: recover.choose
    with:
      survey: ${{ steps.survey }}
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
  - phase: Restore the snapshot beside the data, and ask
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
  knownRevision: ${{ steps.survey.knownRevision }}
  lost: ${{ steps.prepared.restore.lost }}
  lostRevisions: ${{ steps.prepared.restore.lostRevisions }} # -1 if nobody can know it. `lost` has the reason.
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
