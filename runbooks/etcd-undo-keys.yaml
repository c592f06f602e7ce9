# yaml-language-server: $schema=../docs/runbook.schema.json
runbook: 1
name: etcd-undo-keys
title: Undo a run of etcd-restore-keys
situation: Data was deleted or corrupted by mistake
description: |
  The run deletes the keys that etcd-restore-keys created, and resets the keys that it overwrote to their previous
  values. Keys that have changed since then are skipped and reported. The `undo` output of the original run contains the
  inputs for this runbook. Those inputs remain valid for at least seven days.
inputs:
  cluster: { type: cluster, description: The cluster }
  host: { type: host, description: The host where etcd-restore-keys staged the keys }
  path: { type: string, description: Path of the file with the staged keys }

steps:
  - id: undone
    uses: keys.undo
    with:
      host: ${{ inputs.host }}
      path: ${{ inputs.path }}

outputs:
  summary: >-
    Undid the restore of ${{ countOf(steps.undone.done, "key") }} in ${{ inputs.cluster }}.
  highlights: [writtenMeanwhile]
  undone: ${{ steps.undone.done }}
  writtenMeanwhile: ${{ steps.undone.passedNames }}
