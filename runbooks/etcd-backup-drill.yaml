# yaml-language-server: $schema=../docs/runbook.schema.json
runbook: 1
name: etcd-backup-drill
title: Test a backup by restoring it on a scratch host
situation: You need to take or test a backup
description: |
  The run copies the latest valid backup to a scratch host, decrypting it in transit, and restores it into a temporary
  directory. It starts a private, temporary etcd with the restored data. It checks the revision, keys and hash
  against the backup's manifest, and compares a sample of keys with the live cluster. Finally, it removes everything
  from the scratch host. The cluster itself is not modified. If there is a continuous backup, the run also reads and
  applies all changes made after the snapshot. It fails if a copy of the newest backup is damaged, and
  says what it could restore instead. A snapshot that you specify can come from any tool and can be compressed.
inputs:
  cluster: { type: cluster, description: The cluster whose backup to test }
  host: { type: host, description: 'The scratch host for the test, such as a spare or the work host' }
  backupHost: { type: string, default: '', description: 'Backup host, @BUCKET or @worker. Default: the latest backup' }
  backupPath: { type: string, default: '', description: Path of the backup on that host }
  sample: { type: integer, default: 50, min: 0, max: 500, description: How many keys to compare with the cluster }
  maxAge: { type: duration, default: 0s, description: Fail if the backup is older than this; 0s accepts any age }
with:
  hosts: ${{ [inputs.host] }}

checks:
  - id: kept
    uses: backup.list
    with: { verify: 1, everyCopy: true }
  - name: a backup exists
    assert:
      - that: (inputs.backupPath == "") == (inputs.backupHost == "")
        else: Set both backupHost and backupPath, or neither.
      - that: inputs.backupPath != "" || steps.kept.newest.path != ""
        else: ${{ inputs.cluster }} has no valid backup. ${{ (steps.kept.skipped + steps.kept.unknown).join(' ') }}
  - set:
      host: '${{ inputs.backupPath == "" ? steps.kept.newest.host : inputs.backupHost }}'
      path: '${{ inputs.backupPath == "" ? steps.kept.newest.path : inputs.backupPath }}'
  - set:
      times: ${{ steps.kept.backups.map(b, b.host == vars.host && b.path == vars.path, b.takenAt) }}
      skipped: '${{ steps.kept.skipped.take(inputs.backupPath == "" ? 3 : 0) }}'
      notCompared: '${{ steps.kept.unknown.take(inputs.backupPath == "" ? 10 : 0) }}'
      wholeUntil: ''
  - name: the backup is recent enough
    if: inputs.maxAge > 0
    assert:
      - that: vars.times.size() > 0
        else: Cannot determine the age of ${{ vars.path }} because it is not a known backup. Omit maxAge.
      - that: vars.times.all(t, timestamp(t) + duration(inputs.maxAge) > timestamp(run.startedAt))
        else: >-
          The latest valid backup of ${{ inputs.cluster }}, taken at ${{ vars.times.join('') }}, is older than maxAge.

steps:
  - phase: Restore the backup on the scratch host
    onFailure: rollback
  - id: sent
    name: copy the backup to ${{ inputs.host }}
    uses: snapshot.distribute
    with:
      host: ${{ vars.host }}
      path: ${{ vars.path }}
      to: ${{ [inputs.host] }}
      addHash: true
    timeout: 4h
    undo: snapshot.discard
  - id: drill
    uses: backup.drill
    with:
      host: ${{ inputs.host }}
      path: ${{ steps.sent.paths[inputs.host] }}
      sha256: ${{ steps.sent.sha256 }}
      sample: ${{ inputs.sample }}
      isFallback: ${{ vars.skipped.size() > 0 }}
    timeout: 2h
  - name: the restored data matches the backup
    assert:
      - that: steps.drill.ok
        else: >-
          The backup ${{ vars.path }} on ${{ vars.host }} failed the test:
          ${{ steps.drill.problems.join(' ') }}

  - id: changes
    name: replay the changes made after the snapshot
    if: steps.kept.continuous && inputs.backupPath == ""
    steps:
      - id: made
        call: etcd.prepare-snapshot
        with:
          host: ${{ inputs.host }}
          sample: ${{ inputs.sample }}
        onFailure: rollback
      - name: the replayed data matches the cluster's data
        onFailure: rollback
        assert:
          - that: steps.made.problems.size() == 0
            else: 'The continuous backup failed the test: ${{ steps.made.problems.join(" ") }}'
      - set:
          notCompared: >-
            ${{ vars.notCompared + steps.made.notCompared + (steps.made.point.wholeUntil != "" ? [] :
            ["The continuous backup has no changes after this snapshot."]) }}
          wholeUntil: ${{ steps.made.point.wholeUntil }}

  - name: no damaged backup was skipped
    onFailure: rollback
    assert:
      - that: vars.skipped.size() == 0
        else: >-
          ${{ vars.skipped.join(' ') }} The drill restored ${{ vars.path }} on ${{ vars.host }} instead, which has the
          writes up to ${{ vars.wholeUntil != "" ? vars.wholeUntil : steps.kept.newest.takenAt }}.

  - phase: Clean up
  - uses: snapshot.discard

outputs:
  summary: >-
    The backup `${{ vars.host }}:${{ vars.path }}` was restored on ${{ inputs.host }}, and passed the test with ${{
    countOf(steps.drill.keys, "key") }} at revision ${{ steps.drill.revision }}.
  highlights: [recoverable, notCompared, needs]
  host: ${{ vars.host }}
  path: ${{ vars.path }}
  takenAt: ${{ (vars.times + steps.sent.backups.map(b, b.takenAt) + [""])[0] }} # Empty if there is no manifest.
  revision: ${{ steps.drill.revision }}
  keys: ${{ steps.drill.keys }}
  kvHash: ${{ steps.drill.kvHash }}
  sampled: ${{ steps.drill.sampled }}
  notCompared: ${{ steps.sent.unknown + steps.drill.notCompared + vars.notCompared }}
  version: ${{ steps.drill.version }}
  wholeUntil: ${{ vars.wholeUntil }}
  recoverable: ${{ steps.kept.backupVerdict.summary }}
  needs: ${{ steps.drill.needs }} # What a restore onto new hosts needs besides this backup.
