# yaml-language-server: $schema=../docs/runbook.schema.json
runbook: 1
name: etcd-clean-up
title: List what runs have left on the hosts, and remove what is old
situation: Routine work on the hosts
description: |
  Runs keep what they replace: data directories, private keys, programs and settings. An aborted restore also leaves
  its snapshots. This run lists all of that with its size, its age and the run that left it, and removes what is old
  enough after an approval. It keeps what an open run may need and what may be the last copy of some writes, and it
  keeps all data while the cluster is not healthy. It never touches backups, or files that no run has created.
inputs:
  cluster: { type: cluster, description: The cluster whose hosts to clean up }
  olderThan: { type: duration, default: 7d, description: Remove only what is at least this old }
  kinds:
    type: list
    default: []
    description: 'Remove only these kinds: data, snapshot, key, programs, config, other, jobs. Default: all'
  remove: { type: boolean, default: true, description: 'Set it to false to get only the list' }
  ask: { type: boolean, default: true, description: Wait for an approval before anything is removed }
with:
  olderThanMs: ${{ inputs.olderThan }}

checks:
  - id: found
    uses: etcd.leftovers.list
    with:
      kinds: ${{ inputs.kinds }}

steps:
  - set: { removed: 0, freedBytes: 0, skipped: [] }
  - if: inputs.remove && steps.found.removable.size() > 0
    name: remove the old leftovers
    steps:
      - id: consent
        name: remove the leftovers
        approve:
          inAdvance: '!inputs.ask'
          brief: |
            Proposed: remove ${{ steps.found.summary }} from the hosts of ${{ inputs.cluster }}.
            Live data and backups stay. This cannot be undone.
          message: |
            Remove ${{ steps.found.summary }} from the hosts of ${{ inputs.cluster }}?

            ${{ steps.found.lines.join('\n') }}
      - id: removal
        uses: etcd.leftovers.remove
        with:
          paths: ${{ steps.found.removable }}
        noReturn: The files are deleted.
      - set:
          removed: ${{ steps.removal.removed.size() }}
          freedBytes: ${{ steps.removal.freedBytes }}
          skipped: ${{ steps.removal.skipped }}

outputs:
  leftovers: ${{ steps.found.lines }}
  notListed: ${{ steps.found.more }}
  unknown: ${{ steps.found.unknown }}
  removed: ${{ vars.removed }}
  freedBytes: ${{ vars.freedBytes }}
  skipped: ${{ vars.skipped }}
