# yaml-language-server: $schema=../../docs/runbook.schema.json
part: 1
name: etcd.stage-restore
description: >-
  Brings a snapshot to the hosts of a restore, verifies it, and restores it beside their data. The cluster stays as it
  is. A second call in the same run finds all of that done. The caller removes it with snapshot.discard.
inputs:
  cluster: { type: cluster }
  snapshotHost: { type: string }
  snapshotPath: { type: string }
  hosts: { type: list, description: From recover.plan }
  newPrograms: { type: list, description: From recover.plan }
  at: { type: map, description: From recover.plan }
  initialCluster: { type: string, description: From recover.plan }
  known: { type: integer, description: The highest revision or log index that the cluster is known to have had }
  bump: { type: integer, default: 1000000000, description: As for etcd-restore-snapshot }
  otherNames: { type: boolean, default: false, description: As for etcd-restore-snapshot }
with:
  hosts: ${{ inputs.hosts }}
  initialCluster: ${{ inputs.initialCluster }}
steps:
  - set:
      able: ${{ inputs.hosts.filter(h, !(h in inputs.newPrograms)) }}
  - id: sent # The copies go to work directories, so the cluster's own data stays unchanged.
    name: send the snapshot to ${{ inputs.hosts.join(', ') }}
    uses: snapshot.distribute
    with:
      host: ${{ inputs.snapshotHost }}
      path: ${{ inputs.snapshotPath }}
      to: ${{ inputs.hosts }}
      addHash: true # The question says so.
    timeout: 4h
    undo: snapshot.discard
  - id: snapshot
    uses: snapshot.verify
    with:
      host: ${{ vars.able[0] }}
      path: ${{ steps.sent.paths[vars.able[0]] }}
      sha256: ${{ steps.sent.sha256 }}
  - name: the snapshot is whole, of this cluster, and of a version that ${{ vars.able[0] }} can run
    assert:
      - that: steps.snapshot.ok || (inputs.otherNames && steps.snapshot.whole && steps.snapshot.fits)
        else: 'This snapshot cannot be used: ${{ steps.snapshot.why }} Choose another. Nothing was changed.'
  - id: others # The copies are the same, but each host may have another version of etcd.
    forEach: vars.able.filter(h, h != vars.able[0])
    as: host
    maxParallel: 10
    steps:
      - id: seen
        uses: snapshot.fits
        with:
          host: ${{ host }}
          storageVersion: ${{ steps.snapshot.storageVersion }}
      - name: ${{ host }} can run on it
        assert:
          - that: steps.seen.ok
            else: 'This snapshot cannot be used: ${{ steps.seen.why }} Choose another. Nothing was changed.'
  - set: # A snapshot with changes has fewer revisions than it stands for.
      revision: '${{ steps.sent.backups.size() > 0 ? steps.sent.backups[0].revision : steps.snapshot.revision }}'
  - set: # Clients remember revisions, so the restored cluster must start above every revision that they can have seen.
      bumpBy: >-
        ${{ inputs.bump == 0 ? 0 :
        [inputs.bump, 2 * ([inputs.known, vars.revision].max() - steps.snapshot.revision)].max() }}
  - id: stage
    forEach: inputs.at.keys().filter(m, inputs.at[m] in vars.able)
    as: member
    maxParallel: 10
    steps:
      - uses: etcd.restore.stage
        with:
          member: ${{ member }}
          host: ${{ inputs.at[member] }}
          path: ${{ steps.sent.paths[inputs.at[member]] }}
          revision: ${{ steps.snapshot.revision }}
          bumpBy: ${{ vars.bumpBy }}
        onFailure: continue # etcd.restore does it again.
        undo:
          - uses: snapshot.discard
            with:
              hosts: ${{ [inputs.at[member]] }}
outputs:
  sent: ${{ steps.sent }}
  snapshot: ${{ steps.snapshot }}
  revision: ${{ vars.revision }}
  bumpBy: ${{ vars.bumpBy }}
