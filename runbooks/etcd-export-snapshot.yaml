# yaml-language-server: $schema=../docs/runbook.schema.json
runbook: 1
name: etcd-export-snapshot
title: Export a point in time as a snapshot for k3s, RKE2, Talos or an operator
situation: Data was deleted or corrupted by mistake
description: |
  Use this to restore a cluster that another program manages. The run builds the requested state from the backups, writes
  it to a verified snapshot file on the work host, and prints the commands that restore it. The file has a raised
  revision, so watchers start again, and new leases, so old locks do not return. The cluster is not changed, and can be
  down. Quorate recognizes the restore afterwards as a new timeline. Each export is valid for one restore.
inputs:
  cluster: { type: cluster, description: The managed cluster }
  time:
    type: string
    pick: time
    default: ''
    description: >-
      A time with a time zone, such as 2027-03-01T02:00:30Z, or an age, such as 10m. Default: the latest restorable time
  revision: { type: integer, default: 0, min: 0, description: 'A revision to export, instead of a time' }
  timeline:
    { type: string, default: '', description: 'A timeline from `quorate backups`. Default: the one active then' }
  keepLeases: { type: boolean, default: false, description: 'Export leases as they are, so that old locks can return' }

checks:
  - id: kept
    uses: backup.list
    with: { verify: 0 }
  - name: another program manages the cluster
    assert:
      - that: steps.kept.workHost != ""
        else: Quorate can restore ${{ inputs.cluster }} itself. Use etcd-restore-to-time.
  - id: history # The backups continue after a loss, so the latest one may be empty, and revisions may exist twice.
    if: inputs.time == ""
    steps:
      - id: survey
        uses: etcd.survey
        with: { hash: false }
      - name: the cluster has not lost writes
        assert:
          - that: steps.survey.findings.all(f, !(f.code in ["writes-lost", "history-unchecked"]))
            else: Set time to a moment before the loss. ${{ steps.survey.advice[0] }}
  - name: the backups contain that time or revision
    if: inputs.time != "" || inputs.revision > 0
    uses: backup.point
    allowProblems: true # Only one destination needs to have this state.
    with:
      time: ${{ inputs.time }}
      revision: ${{ inputs.revision }}
      timeline: ${{ inputs.timeline }}
      verify: false

steps:
  - phase: Build the requested state
    onFailure: rollback
  - id: prepared
    call: etcd.prepare-snapshot
    with:
      host: ${{ steps.kept.workHost }}
      time: ${{ inputs.time }}
      revision: ${{ inputs.revision }}
      timeline: ${{ inputs.timeline }}
  - id: file
    uses: snapshot.verify
    with:
      host: ${{ steps.kept.workHost }}
      path: ${{ steps.prepared.copy }}
  - name: the state is intact
    assert:
      - that: steps.file.ok
        else: ${{ steps.file.why }}
  - id: exported
    uses: snapshot.export
    with:
      host: ${{ steps.kept.workHost }}
      path: ${{ steps.prepared.copy }}
      revision: ${{ steps.file.revision }}
      point: ${{ steps.prepared.point }}
      byTime: ${{ inputs.time != "" }}
      keepLeases: ${{ inputs.keepLeases }}

  - phase: Clean up
  - uses: snapshot.discard
    with:
      hosts: ${{ [steps.kept.workHost] }}

outputs:
  summary: >-
    The snapshot `${{ steps.kept.workHost }}:${{ steps.exported.path }}` has ${{ countOf(steps.exported.keys, "key")
    }} of ${{ inputs.cluster }}. The cluster is unchanged. ${{ steps.prepared.point.text }}
  highlights: [instructions]
  state: ${{ steps.prepared.point.text }}
  problems: ${{ steps.prepared.problems }}
  host: ${{ steps.kept.workHost }}
  path: ${{ steps.exported.path }}
  tokenPath: ${{ steps.exported.tokenPath }}
  sha256: ${{ steps.exported.sha256 }}
  revision: ${{ steps.exported.revision }}
  keys: ${{ steps.exported.keys }}
  leasedKeys: ${{ steps.exported.leasedKeys }}
  instructions: ${{ steps.exported.instructions }}
