# yaml-language-server: $schema=../docs/runbook.schema.json
runbook: 1
name: etcd-undo-keys
title: Undo a run of etcd-restore-keys
situation: Data was deleted or spoilt by mistake
description: |
  The run deletes the keys that etcd-restore-keys has brought back, and gives the overwritten ones the value that they
  had. It leaves a key that has another value by now, and names it. The output `undo` of that run has the inputs. They
  work for at least seven days.
inputs:
  cluster: { type: cluster, description: The cluster }
  host: { type: host, description: The host that has the file of that run }
  path: { type: string, description: That file }

steps:
  - id: undone
    uses: keys.undo
    with:
      host: ${{ inputs.host }}
      path: ${{ inputs.path }}

outputs:
  undone: ${{ steps.undone.done }}
  writtenMeanwhile: ${{ steps.undone.passedNames }}
