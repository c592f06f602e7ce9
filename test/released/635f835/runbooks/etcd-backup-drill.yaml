# yaml-language-server: $schema=../docs/runbook.schema.json
runbook: 1
name: etcd-backup-drill
title: Test a backup by restoring it on a scratch host
description: |
  The run takes the newest sound backup, decrypts it on its way to a scratch host, and restores it there into
  a temporary directory. It starts a throw-away etcd with the restored data on loopback. It compares the
  revision, the keys and the hash with the backup's manifest, and a sample of keys with the running cluster.
  At the end, it removes everything from the scratch host. The cluster itself is only read.

inputs:
  cluster:
    type: cluster
    description: The cluster whose backup is tested
  host:
    type: host
    description: The scratch host for the test, preferably a spare
  backupHost:
    type: string
    default: ''
    description: 'The host that has the backup. Default: the host of the newest sound backup'
  backupPath:
    type: string
    default: ''
    description: Path of the backup on that host
  sample:
    type: integer
    default: 50
    min: 0
    max: 500
    description: How many keys to compare with the running cluster
  maxAge:
    type: duration
    default: 0s
    description: Fail if the newest sound backup is older than this; 0s accepts any age

cluster: ${{ inputs.cluster }}

steps:
  - id: kept
    uses: backup.list
    with: { cluster: '${{ inputs.cluster }}', verify: 1 }
    onFailure: fail

  - name: there is a backup
    onFailure: fail
    assert:
      - that: inputs.backupPath == "" && inputs.backupHost == "" || inputs.backupPath != "" && inputs.backupHost != ""
        else: 'Set both backupHost and backupPath, or neither.'
      - that: inputs.backupPath != "" || steps.kept.newest.path != ""
        else: "${{ inputs.cluster }} has no sound backup. ${{ steps.kept.unknown.join(' ') }}"
      - that: inputs.backupPath == "" || steps.kept.backups.exists(b, b.host == inputs.backupHost && b.path == inputs.backupPath)
        else: '${{ inputs.backupPath }} on ${{ inputs.backupHost }} is not a backup of ${{ inputs.cluster }}, or has no manifest.'

  - set:
      from: '${{ inputs.backupPath == "" ? steps.kept.newest.host : inputs.backupHost }}'
      file: '${{ inputs.backupPath == "" ? steps.kept.newest.path : inputs.backupPath }}'

  - set:
      backup: '${{ steps.kept.backups.filter(b, b.host == vars.from && b.path == vars.file)[0] }}'

  - name: the backup is recent enough
    onFailure: fail
    assert:
      - that: inputs.maxAge == 0 || timestamp(vars.backup.takenAt) + duration(string(inputs.maxAge / 1000) + "s") > timestamp(run.startedAt)
        else: 'The newest sound backup of ${{ inputs.cluster }}, taken at ${{ vars.backup.takenAt }}, is older than maxAge.'

  - id: sent
    name: '${{ inputs.host }}: bring the backup there'
    uses: snapshot.distribute
    with:
      cluster: '${{ inputs.cluster }}'
      host: '${{ vars.backup.host }}'
      path: '${{ vars.backup.path }}'
      to: ['${{ inputs.host }}']
    timeout: 4h
    onFailure: rollback
    undo:
      - uses: snapshot.discard
        with: { cluster: '${{ inputs.cluster }}', hosts: ['${{ inputs.host }}'] }

  - id: drill
    uses: backup.drill
    with:
      cluster: '${{ inputs.cluster }}'
      host: '${{ inputs.host }}'
      path: '${{ steps.sent.paths[inputs.host] }}'
      sha256: '${{ vars.backup.sha256 }}'
      sample: '${{ inputs.sample }}'
    timeout: 2h
    onFailure: rollback

  - name: the restored data matches the backup
    onFailure: rollback
    assert:
      - that: steps.drill.ok
        else: "The backup ${{ vars.backup.path }} on ${{ vars.backup.host }} failed the test: ${{ steps.drill.problems.join(' ') }}"

  - name: '${{ inputs.host }}: remove the copy'
    uses: snapshot.discard
    with: { cluster: '${{ inputs.cluster }}', hosts: ['${{ inputs.host }}'] }

outputs:
  host: '${{ vars.backup.host }}'
  path: '${{ vars.backup.path }}'
  takenAt: '${{ vars.backup.takenAt }}'
  revision: '${{ steps.drill.revision }}'
  keys: '${{ steps.drill.keys }}'
  kvHash: '${{ steps.drill.kvHash }}'
  sampled: '${{ steps.drill.sampled }}'
  notCompared: '${{ steps.drill.notCompared }}'
  version: '${{ steps.drill.version }}'
