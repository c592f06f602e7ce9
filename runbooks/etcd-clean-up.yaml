# yaml-language-server: $schema=../docs/runbook.schema.json
runbook: 1
name: etcd-clean-up
title: List leftovers from earlier runs and remove old ones
situation: The hosts need routine maintenance
description: |
  Runs keep the data directories, private keys, binaries and configuration files that they replace. An aborted restore
  also leaves its snapshots behind. This run lists each leftover with its size, its age and the run that created it.
  After approval, it removes the leftovers that are old enough. It keeps anything that an active run may need or that
  may be the last copy of some writes. While the cluster is unhealthy, the run keeps all data. It never removes files
  that were not created by a run. The only backups that it removes are those that versions before 0.5.0 kept without a
  limit, except for the newest seven.
inputs:
  cluster: { type: cluster, description: The cluster whose hosts to clean up }
  olderThan: { type: duration, default: 7d, description: Remove only leftovers that are at least this old }
  kinds:
    type: list
    default: []
    description: 'Remove only these kinds: data, snapshot, key, programs, config, other, jobs, backup. Default: all'
  remove: { type: boolean, default: true, description: Set to false to only list the leftovers }
  ask:
    { type: boolean, default: true, description: 'Wait for approval. If false, backups stay unless kinds names them' }
with:
  olderThanMs: ${{ inputs.olderThan }}

checks:
  - id: found
    uses: etcd.leftovers.list
    with:
      kinds: ${{ inputs.kinds }}
      backups: ${{ inputs.ask || "backup" in inputs.kinds }}

steps:
  - set: { removed: 0, freedBytes: 0, skipped: [] }
  - if: inputs.remove && steps.found.removable.size() > 0
    name: remove the old leftovers
    steps:
      - id: consent
        name: remove the leftovers
        approve:
          inAdvance: '!inputs.ask'
          consequences:
            - { kind: change, text: 'remove ${{ steps.found.summary }} from the hosts of ${{ inputs.cluster }}.' }
            - { kind: undo, text: This cannot be undone. Live data and the newest backups are kept. }
          message: ${{ steps.found.lines.join('\n') }}
      - id: removal
        uses: etcd.leftovers.remove
        with:
          paths: ${{ steps.found.removable }}
          backups: ${{ inputs.ask || "backup" in inputs.kinds }}
        noReturn: Deleted files cannot be recovered.
      - set:
          removed: ${{ steps.removal.removed.size() }}
          freedBytes: ${{ steps.removal.freedBytes }}
          skipped: ${{ steps.removal.skipped }}

outputs:
  summary: >-
    Removed ${{ countOf(vars.removed, "leftover") }} from the hosts of ${{ inputs.cluster }}, which freed ${{
    asBytes(vars.freedBytes) }}.${{ steps.found.more > 0 ? " The list omits " + string(steps.found.more) + " more." :
    "" }}
  highlights: '${{ vars.removed > 0 ? ["skipped"] : ["leftovers", "skipped"] }}'
  leftovers: ${{ steps.found.lines }}
  notListed: ${{ steps.found.more }}
  unknown: ${{ steps.found.unknown }}
  removed: ${{ vars.removed }}
  freedBytes: ${{ vars.freedBytes }}
  skipped: ${{ vars.skipped }}
