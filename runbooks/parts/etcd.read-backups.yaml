# yaml-language-server: $schema=../../docs/runbook.schema.json
part: 1
name: etcd.read-backups
internal: true
description: Reads the files that were too large for the first survey, and chooses the backup again. Returns the decision.
inputs:
  cluster: { type: cluster }
  decision: { type: output, of: recover.revise }
steps:
  - id: resurvey
    uses: recover.survey
    with:
      verify: '${{ inputs.decision.request.snapshotPath == "" ? 1 : 0 }}'
      host: '${{ inputs.decision.request.host + inputs.decision.request.snapshotHost }}'
      path: ${{ inputs.decision.request.snapshotPath }}
      directory: ${{ inputs.decision.request.directory }}
  - id: rechosen
    uses: recover.revise
    with: { decision: '${{ inputs.decision }}', survey: '${{ steps.resurvey }}' }
    onFailure: rollback
  - call: etcd.ask-early
    with: { decision: '${{ steps.rechosen }}' }
outputs: ${{ steps.rechosen }}
