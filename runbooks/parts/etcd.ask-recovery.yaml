# yaml-language-server: $schema=../../docs/runbook.schema.json
part: 1
name: etcd.ask-recovery
internal: true
description: Ask for approval. It covers the whole recovery. Aborting or cancelling removes the snapshot copies.
inputs:
  cluster: { type: cluster }
  choice: { type: output, of: recover.choose }
  question: { type: output, of: recover.question }
  approved: { type: boolean, default: false }
  whenRequired: { type: string, default: '', description: Ask only if the policy requires approval for this impact }
steps:
  - id: consent
    name: '${{ inputs.choice.planned ? "undo all later writes" : inputs.choice.way == "start" ? "start the members" : "recover from a " + inputs.choice.way }}'
    approve:
      inAdvance: inputs.approved && inputs.question.replaced.unplaced.size() == 0 # Otherwise Patroni is unprotected.
      covers:
        harm: '${{ inputs.choice.way == "start" ? "change" : "data-loss" }}'
        source: ${{ inputs.question.loss.source }}
        revision: ${{ inputs.question.loss.revision }}
        knownRevision: ${{ inputs.question.loss.knownRevision }}
      whenRequired: ${{ inputs.whenRequired }}
      consequences: ${{ inputs.question.list }}
      message: ${{ inputs.question.evidence }}
    always:
      - if: outcome in ["aborted", "cancelled"] && inputs.question.paths.size() > 0
        uses: snapshot.discard
        with: { hosts: '${{ inputs.question.paths.keys() }}', survivor: true }
