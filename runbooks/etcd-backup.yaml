# yaml-language-server: $schema=../docs/runbook.schema.json
runbook: 1
name: etcd-backup
title: Back up, verify and prune
situation: You need to take or test a backup
listed: first
description: |
  The run takes a snapshot from a healthy member, preferably a follower, whose data matches the majority. It verifies
  the snapshot, encrypts it with age and stores it with a manifest in every destination (hosts or S3) listed under
  `backup` in the inventory. Without one, the backup is kept on two hosts, or on one host and the worker. The run
  succeeds if at least one destination works, and sends a notification about any that failed. It then prunes old
  backups, but never removes the latest valid ones. Unless the inventory sets `keep` or `maxAge`, it retains two days of
  backups, then one a day for two weeks and one a week for two months.
  Run this on a schedule: `quorate schedule etcd-backup --every 6h --input cluster=…`.
inputs:
  cluster: { type: cluster, description: The cluster to back up }
  prune: { type: boolean, default: true, description: Remove old backups according to the retention policy }

steps:
  - id: backup
    uses: etcd.backup
    retry: { attempts: 3, interval: 5s, backoff: 3 }
    onFailure: fail
  - name: report failed backup destinations
    if: steps.backup.missed.size() > 0
    notify:
      message: >-
        The backup of ${{ inputs.cluster }} was stored only in ${{ steps.backup.copies.join(', ') }}.
        ${{ steps.backup.missed.join(' ') }}
  - name: report a shortage of space
    if: has(steps.backup.thinned) && steps.backup.thinned.size() > 0
    notify:
      message: >-
        Space for the backups of ${{ inputs.cluster }} is short, so these older ones were removed:
        ${{ steps.backup.thinned.join(', ') }}. Free up some space, or add a destination under backup.places.
  - id: kept
    uses: backup.list
    with: { verify: 1 }
    onFailure: fail
  - name: the backup exists and is valid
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
        with: { keepLostWrites: true }
        onFailure: fail
      - name: report pruning problems
        if: steps.retention.problems.size() > 0
        notify:
          message: >-
            Old backups of ${{ inputs.cluster }} may not have been removed: ${{ steps.retention.problems.join(" ") }}

outputs:
  summary: >-
    ${{ inputs.cluster }} is backed up at revision ${{ steps.backup.revision }}, with ${{ countOf(steps.backup.keys,
    "key") }}, in `${{ steps.backup.host }}:${{ steps.backup.path }}`${{ steps.backup.copies.size() > 1 ? " and " +
    countOf(steps.backup.copies.size() - 1, "more destination") : "" }}.
  highlights: [recoverable, missed, differing, thinned]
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
  backups: ${{ steps.kept.count }}
  recoverable: ${{ steps.kept.backupVerdict.summary }}
  copies: ${{ steps.backup.copies }}
  missed: ${{ steps.backup.missed }}
  thinned: '${{ has(steps.backup.thinned) ? steps.backup.thinned : [] }}'
