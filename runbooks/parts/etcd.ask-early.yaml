# yaml-language-server: $schema=../../docs/runbook.schema.json
part: 1
name: etcd.ask-early
internal: true
description: Asks for approval of a restore without waiting for the answer. etcd.ask-recovery must follow.
inputs:
  cluster: { type: cluster }
  decision: { type: output, of: recover.revise }
steps:
  - id: consent
    name: ${{ inputs.decision.question.name }}
    if: inputs.decision.question.asksEarly
    approve:
      early: true
      covers:
        harm: data-loss
        source: ${{ inputs.decision.restore.harm.source }}
        revision: ${{ inputs.decision.restore.harm.revision }}
        knownRevision: ${{ inputs.decision.restore.harm.knownRevision }}
      consequences: ${{ inputs.decision.question.consequences }}
      message: ${{ inputs.decision.question.evidence }}
