# yaml-language-server: $schema=../../docs/runbook.schema.json
part: 1
name: etcd.try-survivor
internal: true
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
      defer: nothing # With the inputs of its first survey, a plan does not wait for dead hosts again.
      compare: ${{ inputs.choice.survey.hosts.filter(h, h.data == "there").size() > 1 }}
  - id: best
    uses: recover.survivor
    onFailure: rollback
  - name: choose between conflicting data # The run cannot tell which data is correct.
    if: steps.left.differ != "" && !inputs.choice.named
    approve:
      consequences:
        - { kind: problem, text: '${{ steps.left.differ }}', brief: The survivors have different data. }
        - { kind: change, text: 'use ${{ steps.best.member }} on ${{ steps.best.host }}, which has the longest log.' }
        - { kind: loss, text: writes that only the others have. }
        - kind: note
          text: To use another member's data, reject this request, roll back and run again with host set.
  - id: tried
    uses: survivor.try
    undo: [{ uses: snapshot.discard, with: { hosts: '${{ [steps.best.host] }}', survivor: true } }]
  - id: proven # The copy must match the original, and there must be no newer backup.
    uses: recover.survivor
    with:
      tried: ${{ steps.tried }}
outputs: ${{ steps.proven }}
