# yaml-language-server: $schema=../../docs/runbook.schema.json
part: 1
name: etcd.read-members
internal: true
description: Stops the members, chooses again now that all data can be read, and snapshots a survivor. Returns the decision.
inputs:
  cluster: { type: cluster }
  decision: { type: output, of: recover.revise }
steps:
  - id: fenced
    call: etcd.fence
    with: { decision: '${{ inputs.decision }}' }
  - id: left # With the inputs of its first survey, a plan does not wait for dead hosts again.
    uses: recover.survey
    with:
      verify: 1
      defer: nothing
      compare: ${{ inputs.decision.survey.hosts.filter(h, h.data == "there").size() > 1 }}
      host: '${{ inputs.decision.request.host + inputs.decision.request.snapshotHost }}'
      path: ${{ inputs.decision.request.snapshotPath }}
      directory: ${{ inputs.decision.request.directory }}
  - id: best
    uses: recover.revise
    with: { decision: '${{ inputs.decision }}', survey: '${{ steps.left }}', saved: '${{ steps.fenced.saved }}' }
    onFailure: rollback
  - set: { decision: '${{ steps.best }}' }
  - if: steps.best.source.kind == "survivor"
    steps:
      - id: tried
        uses: survivor.try
        with:
          host: ${{ steps.best.restore.host }}
          directory: ${{ steps.best.restore.directory }}
          log: ${{ steps.best.restore.log }}
        retry: { attempts: 3 }
        undo: [{ uses: snapshot.discard, with: { hosts: '${{ [steps.best.restore.host] }}', survivor: true } }]
      - id: proven
        uses: recover.revise
        with: { decision: '${{ steps.best }}', tried: '${{ steps.tried }}' }
      - set: { decision: '${{ steps.proven }}' }
outputs: ${{ vars.decision }}
