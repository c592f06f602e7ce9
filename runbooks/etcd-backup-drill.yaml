# yaml-language-server: $schema=../docs/runbook.schema.json
runbook: 1
name: etcd-backup-drill
title: Test a backup by restoring it on a scratch host
situation: Backups, and proof that they restore
description: |
  The run takes the newest sound backup, decrypts it on its way to a scratch host, and restores it there into a
  temporary directory. It starts a throw-away etcd with the restored data on loopback. It compares the revision, the
  keys and the hash with the backup's manifest, and a sample of keys with the running cluster. At the end, it removes
  everything from the scratch host. The cluster itself is only read.
inputs:
  cluster: { type: cluster, description: The cluster whose backup is tested }
  host: { type: host, description: 'The scratch host for the test, preferably a spare' }
  backupHost: { type: string, default: '', description: 'Host of the backup. Default: that of the newest sound one' }
  backupPath: { type: string, default: '', description: Path of the backup on that host }
  sample: { type: integer, default: 50, min: 0, max: 500, description: How many keys to compare with the cluster }
  maxAge: { type: duration, default: 0s, description: Fail if the backup is older than this; 0s accepts any age }
with:
  hosts: ${{ [inputs.host] }}

checks:
  - id: kept
    uses: backup.list
    with: { verify: 1 }
  - name: there is a backup
    assert:
      - that: (inputs.backupPath == "") == (inputs.backupHost == "")
        else: Set both backupHost and backupPath, or neither.
      - that: inputs.backupPath != "" || steps.kept.newest.path != ""
        else: ${{ inputs.cluster }} has no sound backup. ${{ steps.kept.unknown.join(' ') }}
      - that: >-
          inputs.backupPath == "" ||
          steps.kept.backups.exists(b, b.host == inputs.backupHost && b.path == inputs.backupPath)
        else: >-
          ${{ inputs.backupPath }} on ${{ inputs.backupHost }} is not a backup of ${{ inputs.cluster }}, or has no
          manifest.
  - set:
      backup: >-
        ${{ steps.kept.backups.filter(b, inputs.backupPath == "" ?
        b.host == steps.kept.newest.host && b.path == steps.kept.newest.path :
        b.host == inputs.backupHost && b.path == inputs.backupPath).first() }}
  - name: the backup is recent enough
    assert:
      - that: inputs.maxAge == 0 || timestamp(vars.backup.takenAt) + duration(inputs.maxAge) > timestamp(run.startedAt)
        else: >-
          The newest sound backup of ${{ inputs.cluster }}, taken at ${{ vars.backup.takenAt }}, is older than maxAge.

steps:
  - phase: Restore the backup on the scratch host
    onFailure: rollback
  - id: sent
    name: '${{ inputs.host }}: bring the backup there'
    uses: snapshot.distribute
    with:
      host: ${{ vars.backup.host }}
      path: ${{ vars.backup.path }}
      to: ${{ [inputs.host] }}
    timeout: 4h
    undo: snapshot.discard
  - id: drill
    uses: backup.drill
    with:
      host: ${{ inputs.host }}
      path: ${{ steps.sent.paths[inputs.host] }}
      sha256: ${{ vars.backup.sha256 }}
      sample: ${{ inputs.sample }}
    timeout: 2h
  - name: the restored data matches the backup
    assert:
      - that: steps.drill.ok
        else: >-
          The backup ${{ vars.backup.path }} on ${{ vars.backup.host }} failed the test:
          ${{ steps.drill.problems.join(' ') }}

  - phase: Clean up
  - uses: snapshot.discard

outputs:
  host: ${{ vars.backup.host }}
  path: ${{ vars.backup.path }}
  takenAt: ${{ vars.backup.takenAt }}
  revision: ${{ steps.drill.revision }}
  keys: ${{ steps.drill.keys }}
  kvHash: ${{ steps.drill.kvHash }}
  sampled: ${{ steps.drill.sampled }}
  notCompared: ${{ steps.drill.notCompared }}
  version: ${{ steps.drill.version }}
