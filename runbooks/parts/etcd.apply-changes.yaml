# yaml-language-server: $schema=../../docs/runbook.schema.json
part: 1
name: etcd.apply-changes
internal: true
description: Applies the changes from the continuous backup to the chosen snapshot. Returns the decision.
inputs:
  cluster: { type: cluster }
  decision: { type: output, of: recover.revise }
with:
  host: ${{ inputs.decision.progress.plan.hosts[0] }}
  hosts: ${{ inputs.decision.progress.plan.hosts }}
steps:
  - set: { point: '${{ inputs.decision.restore.point }}', decision: '${{ inputs.decision }}' }
  - if: vars.point.changesPath == "" && inputs.decision.request.point == null # More changes may be available.
    steps:
      - id: point
        uses: backup.point
        with: { clusterId: '${{ vars.point.clusterId }}', verify: false }
      - id: later
        uses: recover.revise
        with: { decision: '${{ inputs.decision }}', point: '${{ steps.point }}' }
      - set: { point: '${{ steps.point }}', decision: '${{ steps.later }}' }
  - id: changes
    name: apply the changes from the continuous backup
    if: vars.point.changesPath != ""
    with: { path: '${{ steps.fetched.paths[inputs.decision.progress.plan.hosts[0]] }}' }
    steps:
      - id: fetched
        uses: snapshot.distribute
        with:
          host: ${{ vars.point.host }}
          path: ${{ vars.point.path }}
          to: ${{ inputs.decision.progress.plan.hosts.take(1) }}
        retry: { attempts: 3 }
        undo: snapshot.discard
      - id: checked
        uses: snapshot.verify
        with: { sha256: '${{ steps.fetched.sha256 }}' }
      - assert:
          - that: steps.checked.ok
            else: 'This snapshot cannot be used: ${{ steps.checked.why }}'
      - id: applied
        uses: changes.apply
        with: { point: '${{ vars.point }}', orEarlier: '${{ inputs.decision.request.point == null }}' }
      - id: reached
        uses: recover.revise
        with: { decision: '${{ vars.decision }}', changes: '${{ steps.applied }}' }
      - set: { decision: '${{ steps.reached }}' }
outputs: ${{ vars.decision }}
