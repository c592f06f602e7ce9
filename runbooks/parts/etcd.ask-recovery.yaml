# yaml-language-server: $schema=../../docs/runbook.schema.json
part: 1
name: etcd.ask-recovery
internal: true
description: Asks for approval of the whole recovery. Aborting or cancelling removes the snapshot copies.
inputs:
  cluster: { type: cluster }
  decision: { type: output, of: recover.revise }
  whenRequired: { type: string, default: '', description: Ask only if the policy requires approval for this impact }
steps:
  - id: consent
    name: ${{ inputs.decision.question.name }}
    approve:
      inAdvance: inputs.whenRequired == "" && (inputs.decision.question.isApproved || inputs.decision.question.isAsAnnounced)
      covers:
        harm: '${{ inputs.decision.source.kind == "start" ? "change" : "data-loss" }}'
        source: ${{ inputs.decision.restore.harm.source }}
        revision: ${{ inputs.decision.restore.harm.revision }}
        knownRevision: ${{ inputs.decision.restore.harm.knownRevision }}
      whenRequired: ${{ inputs.whenRequired }}
      consequences: ${{ inputs.decision.question.consequences }}
      message: ${{ inputs.decision.question.evidence }}
    always:
      - if: outcome in ["aborted", "cancelled"] && inputs.decision.restore.paths.size() > 0
        uses: snapshot.discard
        with: { hosts: '${{ inputs.decision.restore.paths.keys() }}', survivor: true }
