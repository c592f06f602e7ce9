# yaml-language-server: $schema=../docs/runbook.schema.json
runbook: 1
name: etcd-backup
title: Take a verified backup, and let old ones go
description: |
  Takes a snapshot from a healthy follower, verifies it, and stores it where the inventory's backup says: on another
  host, encrypted by age, with a manifest beside it that says what is in it. Then removes what the retention no longer
  asks for; never the newest sound ones. Without a backup in the inventory it stays on the member's own host, and
  nothing is removed. Meant to be run on a schedule: `quorate schedule etcd-backup --every 6h --input cluster=…`.

inputs:
  cluster:
    type: cluster
    description: The cluster to back up
  prune:
    type: boolean
    default: true
    description: Remove backups that the retention no longer asks for

cluster: ${{ inputs.cluster }}

steps:
  - id: backup
    uses: etcd.backup
    with: { cluster: '${{ inputs.cluster }}' }
    retry: { attempts: 3, interval: 5s, backoff: 3 }
    onFailure: fail

  - id: kept
    name: see what there is by now
    uses: backup.list
    with: { cluster: '${{ inputs.cluster }}', verify: 1 }
    onFailure: fail

  - name: the backup is there, and sound
    onFailure: fail
    assert:
      - that: steps.kept.backups.exists(b, b.sha256 == steps.backup.sha256 && b.path == steps.backup.path && b.state != "broken")
        else: 'the backup ${{ steps.backup.path }} on ${{ steps.backup.host }} cannot be found again as it was taken.'

  - id: retention
    if: inputs.prune
    steps:
      - uses: backup.prune
        with: { cluster: '${{ inputs.cluster }}' }
        onFailure: fail

outputs:
  host: '${{ steps.backup.host }}'
  path: '${{ steps.backup.path }}'
  from: '${{ steps.backup.from }}'
  clusterId: '${{ steps.backup.clusterId }}'
  revision: '${{ steps.backup.revision }}'
  keys: '${{ steps.backup.keys }}'
  hash: '${{ steps.backup.hash }}'
  kvHash: '${{ steps.backup.kvHash }}'
  sizeBytes: '${{ steps.backup.sizeBytes }}'
  sha256: '${{ steps.backup.sha256 }}'
  encrypted: '${{ steps.backup.encrypted }}'
  takenAt: '${{ steps.backup.takenAt }}'
  backups: '${{ steps.kept.backups.size() }}'
