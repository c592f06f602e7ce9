# yaml-language-server: $schema=../../docs/runbook.schema.json
part: 1
name: etcd.try-survivor
description: Fences the members, reads their data, and makes a snapshot of the best. Its output replaces the choice.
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
  - name: choose between data that differs # The run cannot tell which data is right.
    if: steps.left.differ != "" && !inputs.choice.named
    approve:
      brief: "The survivors have different data. Proposed: use that of ${{ steps.best.member }}, whose log is the longest. The others' own writes are then lost."
      message: >
        ${{ steps.left.differ }} The log of ${{ steps.best.member }} on ${{ steps.best.host }} is the longest, so the
        run would use its data. To use another member's data, reject this, roll back, and start again with `host`.
  - id: tried
    uses: survivor.try
  - id: proven # The copy must have the data of the original, and no backup may be newer.
    uses: recover.survivor
    with:
      tried: ${{ steps.tried }}
outputs: ${{ steps.proven }}
