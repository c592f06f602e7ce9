# yaml-language-server: $schema=../../docs/runbook.schema.json
part: 1
name: etcd.prepare-snapshot
internal: true
description: >-
  Creates a verified snapshot of a backed-up state, including the changes from the continuous backup. The caller
  removes the copies with snapshot.discard.
inputs:
  cluster: { type: cluster }
  host: { type: host, description: The host to work on }
  time: { type: string, default: '', description: Passed to backup.point }
  revision: { type: integer, default: 0, description: Passed to backup.point }
  timeline: { type: string, default: '', description: Passed to backup.point }
  clusterId: { type: string, default: '', description: Passed to backup.point }
  sample: { type: integer, default: 0, description: Passed to changes.apply }
with:
  host: ${{ inputs.host }}
  hosts: ${{ [inputs.host] }}
steps:
  - id: point
    uses: backup.point
    with:
      time: ${{ inputs.time }}
      revision: ${{ inputs.revision }}
      timeline: ${{ inputs.timeline }}
      clusterId: ${{ inputs.clusterId }}
      verify: false
  - id: fetched
    name: copy the snapshot to ${{ inputs.host }}
    uses: snapshot.distribute
    with:
      host: ${{ steps.point.host }}
      path: ${{ steps.point.path }}
      to: ${{ [inputs.host] }}
    undo: snapshot.discard
  - id: checked
    uses: snapshot.verify
    with:
      path: ${{ steps.fetched.paths[inputs.host] }}
      sha256: ${{ steps.fetched.sha256 }}
  - name: the snapshot is intact, belongs to this cluster and can run on ${{ inputs.host }}
    assert:
      - that: steps.checked.ok
        else: 'This snapshot cannot be used: ${{ steps.checked.why }} Nothing was changed.'
  - set:
      host: ${{ steps.point.host }}
      path: ${{ steps.point.path }}
      keys: '${{ steps.fetched.backups.size() > 0 ? steps.fetched.backups[0].keys : -1 }}'
      refusesLogin: false
      problems: ${{ steps.point.problems }}
      notCompared: ${{ [""].take(0) }}
  - id: later
    if: steps.point.changesPath != ""
    steps:
      - id: applied
        uses: changes.apply
        with:
          path: ${{ steps.fetched.paths[inputs.host] }}
          point: ${{ steps.point }}
          sample: ${{ inputs.sample }}
      - set:
          host: ${{ inputs.host }}
          path: ${{ steps.applied.path }}
          keys: ${{ steps.applied.keys }}
          refusesLogin: ${{ steps.applied.refusesLogin }}
          problems: ${{ steps.applied.point.problems + steps.applied.problems }}
          notCompared: ${{ steps.applied.notCompared }}
outputs:
  host: ${{ vars.host }}
  path: ${{ vars.path }}
  copy: '${{ steps.point.changesPath == "" ? steps.fetched.paths[inputs.host] : vars.path }}' # On the given host.
  keys: ${{ vars.keys }}
  point: ${{ steps.point }}
  refusesLogin: ${{ vars.refusesLogin }}
  problems: ${{ vars.problems }}
  notCompared: ${{ vars.notCompared }}
