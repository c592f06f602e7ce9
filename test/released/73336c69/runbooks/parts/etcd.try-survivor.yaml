# yaml-language-server: $schema=../../docs/runbook.schema.json
part: 1
name: etcd.try-survivor
description: Fences the members, reads their data and snapshots the best copy. Returns the updated recovery choice.
inputs:
  cluster: { type: cluster }
  choice: { type: output, of: recover.choose }
  plan: { type: output, of: recover.plan }
with:
  choice: ${{ inputs.choice }}
  plan: ${{ inputs.plan }}
  survey: ${{ steps.left }}
  host: ${{ steps.best.host }}
steps:
  - call: etcd.fence
  - id: left # A stopped etcd releases its files, so the run can now read every database and log.
    uses: recover.survey
    with:
      verify: 1
      compare: ${{ inputs.choice.survey.hosts.filter(h, h.data == "there").size() > 1 }}
  - id: best
    uses: recover.survivor
    onFailure: rollback
  - name: choose between conflicting data # The run cannot tell which data is correct.
    if: steps.left.differ != "" && !inputs.choice.named
    approve:
      brief: 'The survivors have different data. Proposed: use ${{ steps.best.member }}, which has the longest log. Writes that only others have will be lost.'
      message: >
        ${{ steps.left.differ }} ${{ steps.best.member }} on ${{ steps.best.host }} has the longest log, so the run will
        use its data. To use another member's data, reject this request, roll back and run again with `host` set.
  - id: tried
    uses: survivor.try
    undo: [{ uses: snapshot.discard, with: { hosts: '${{ [steps.best.host] }}', survivor: true } }]
  - id: proven # The copy must match the original, and there must be no newer backup.
    uses: recover.survivor
    with:
      tried: ${{ steps.tried }}
outputs: ${{ steps.proven }}
