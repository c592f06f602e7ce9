# yaml-language-server: $schema=../docs/runbook.schema.json
runbook: 1
name: etcd-backup-drill
title: Prove a backup by restoring it on a scratch host
description: |
  A backup is one when it has been restored. Takes the newest one that is sound, decrypts it on its way to a scratch
  host, restores it there into a temporary directory, starts a throw-away etcd on it, bound to loopback, and holds
  revision, keys and hash against the backup's manifest, and a sample of keys against the cluster of now. Removes
  everything again. The cluster itself is only read.

inputs:
  cluster:
    type: cluster
    description: The cluster whose backup is proven
  host:
    type: host
    description: The host to try it on, best a spare
  backupHost:
    type: string
    default: ''
    description: The host the backup lies on; the newest sound one unless said
  backupPath:
    type: string
    default: ''
    description: Its path there
  sample:
    type: integer
    default: 50
    min: 0
    max: 500
    description: How many keys to hold against the cluster of now
  maxAge:
    type: duration
    default: 0s
    description: Fail when the newest sound backup is older than this; 0s asks for no age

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
        else: 'a backup is named by its host and its path: give both, or neither.'
      - that: inputs.backupPath != "" || steps.kept.newest.path != ""
        else: "${{ inputs.cluster }} has no sound backup. ${{ steps.kept.unknown.join(' ') }}"
      - that: inputs.backupPath == "" || steps.kept.backups.exists(b, b.host == inputs.backupHost && b.path == inputs.backupPath)
        else: '${{ inputs.backupPath }} on ${{ inputs.backupHost }} is no backup of ${{ inputs.cluster }} with a manifest.'

  - set:
      from: '${{ inputs.backupPath == "" ? steps.kept.newest.host : inputs.backupHost }}'
      file: '${{ inputs.backupPath == "" ? steps.kept.newest.path : inputs.backupPath }}'

  - set:
      backup: '${{ steps.kept.backups.filter(b, b.host == vars.from && b.path == vars.file)[0] }}'

  - name: it is not too old
    onFailure: fail
    assert:
      - that: inputs.maxAge == 0 || timestamp(vars.backup.takenAt) + duration(string(inputs.maxAge / 1000) + "s") > timestamp(run.startedAt)
        else: 'the newest sound backup of ${{ inputs.cluster }} is of ${{ vars.backup.takenAt }}, which is too long ago.'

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

  - name: what was restored is what was backed up
    onFailure: rollback
    assert:
      - that: steps.drill.ok
        else: "the backup ${{ vars.backup.path }} on ${{ vars.backup.host }} is not what it should be: ${{ steps.drill.problems.join(' ') }}"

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
