# yaml-language-server: $schema=../docs/runbook.schema.json
runbook: 1
name: etcd-backup
title: Take a verified backup, and let old ones go
situation: Backups, and proof that they restore
description: |
  The run takes a snapshot from a healthy member, preferably a follower, whose data agrees with most members. It
  verifies the snapshot and stores it in every place that the inventory names under `backup`, on hosts or in S3,
  encrypted with age, with a manifest that describes its content. One place is enough, and people are told of the others.
  Then it removes old backups by the retention in the inventory, but never the newest sound ones. Without `backup` in the
  inventory, the snapshot stays on the member's own host, and nothing is removed. Run this on a schedule:
  `quorate schedule etcd-backup --every 6h --input cluster=…`.
inputs:
  cluster: { type: cluster, description: The cluster to back up }
  prune: { type: boolean, default: true, description: Remove backups that the retention no longer asks for }

steps:
  - id: backup
    uses: etcd.backup
    retry: { attempts: 3, interval: 5s, backoff: 3 }
    onFailure: fail
  - name: tell people of the places without a copy
    if: steps.backup.missed.size() > 0
    notify:
      message: >-
        The backup of ${{ inputs.cluster }} is only in ${{ steps.backup.copies.join(', ') }}.
        ${{ steps.backup.missed.join(' ') }}
  - id: kept
    uses: backup.list
    with: { verify: 1 }
    onFailure: fail
  - name: the backup is there, and sound
    onFailure: fail
    assert:
      - that: >-
          steps.kept.backups.exists(b,
          b.sha256 == steps.backup.sha256 && b.path == steps.backup.path && b.state != "broken")
        else: The new backup ${{ steps.backup.path }} on ${{ steps.backup.host }} is missing or has changed.
  - id: pruning
    name: remove old backups
    if: inputs.prune
    steps:
      - id: retention
        uses: backup.prune
        onFailure: fail
      - name: tell people of problems with the retention
        if: steps.retention.problems.size() > 0
        notify:
          message: 'Old backups of ${{ inputs.cluster }} may remain: ${{ steps.retention.problems.join(" ") }}'

outputs:
  host: ${{ steps.backup.host }}
  path: ${{ steps.backup.path }}
  from: ${{ steps.backup.from }}
  clusterId: ${{ steps.backup.clusterId }}
  revision: ${{ steps.backup.revision }}
  keys: ${{ steps.backup.keys }}
  hash: ${{ steps.backup.hash }}
  kvHash: ${{ steps.backup.kvHash }}
  sizeBytes: ${{ steps.backup.sizeBytes }}
  sha256: ${{ steps.backup.sha256 }}
  differing: ${{ steps.backup.differing }}
  encrypted: ${{ steps.backup.encrypted }}
  takenAt: ${{ steps.backup.takenAt }}
  backups: ${{ steps.kept.backups.size() }}
  copies: ${{ steps.backup.copies }}
  missed: ${{ steps.backup.missed }}
