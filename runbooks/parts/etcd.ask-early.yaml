# yaml-language-server: $schema=../../docs/runbook.schema.json
part: 1
name: etcd.ask-early
internal: true
description: Asks for approval of a restore without waiting for the answer. etcd.ask-recovery must follow.
inputs:
  cluster: { type: cluster }
  question: { type: output, of: recover.question }
steps:
  - id: consent
    name: recover from a snapshot
    approve:
      early: true
      covers:
        harm: data-loss
        source: ${{ inputs.question.loss.source }}
        revision: ${{ inputs.question.loss.revision }}
        knownRevision: ${{ inputs.question.loss.knownRevision }}
      consequences: ${{ inputs.question.list }}
      message: ${{ inputs.question.evidence }}
