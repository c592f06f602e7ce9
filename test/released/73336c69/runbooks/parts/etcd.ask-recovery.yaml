# yaml-language-server: $schema=../../docs/runbook.schema.json
part: 1
name: etcd.ask-recovery
description: Ask for approval. It covers the whole recovery. Aborting or cancelling removes the snapshot copies.
inputs:
  cluster: { type: cluster }
  choice: { type: output, of: recover.choose }
  question: { type: output, of: recover.question }
  approved: { type: boolean, default: false }
steps:
  - id: consent
    name: '${{ inputs.choice.planned ? "undo all later writes" : inputs.choice.way == "start" ? "start the members" : "recover from a " + inputs.choice.way }}'
    approve:
      inAdvance: inputs.approved
      covers:
        harm: '${{ inputs.choice.way == "start" ? "change" : "data-loss" }}'
        source: ${{ inputs.question.loss.source }}
        revision: ${{ inputs.question.loss.revision }}
        knownRevision: ${{ inputs.question.loss.knownRevision }}
      brief: ${{ inputs.question.brief }}
      message: |
        ${{ inputs.question.problem }}

        **Way: ${{ inputs.choice.way }}.** ${{ inputs.question.action }}

        **Data loss:** ${{ inputs.question.consequences }}

        ${{ inputs.question.evidence }}
    always:
      - if: outcome in ["aborted", "cancelled"] && inputs.question.paths.size() > 0
        uses: snapshot.discard
        with: { hosts: '${{ inputs.question.paths.keys() }}', survivor: true }
