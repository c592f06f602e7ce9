# yaml-language-server: $schema=../../docs/runbook.schema.json
part: 1
name: etcd.stage-data
internal: true
description: Verifies the chosen data, replaces its leases and restores it beside each member's data. Returns the decision.
inputs:
  cluster: { type: cluster }
  decision: { type: output, of: recover.revise }
  plan: { type: output, of: recover.plan }
with:
  host: ${{ inputs.plan.hosts[0] }}
  hosts: ${{ inputs.plan.hosts }}
  path: ${{ steps.sent.paths[inputs.plan.hosts[0]] }}
steps:
  - id: sent # The copies go to work directories, so the cluster's data is not modified.
    uses: snapshot.distribute
    with:
      host: ${{ inputs.decision.restore.host }}
      path: ${{ inputs.decision.restore.path }}
      to: ${{ inputs.plan.hosts }}
      addHash: true
    retry: { attempts: 3 }
    undo: snapshot.discard
  - id: snapshot
    uses: snapshot.verify
    with: { sha256: '${{ steps.sent.sha256 }}', others: '${{ inputs.plan.hosts }}' }
  - id: usable
    uses: recover.revise
    with: { decision: '${{ inputs.decision }}', sent: '${{ steps.sent }}', snapshot: '${{ steps.snapshot }}' }
    onFailure: rollback
  - set: { decision: '${{ steps.usable }}' }
  - if: steps.usable.restore.replacesLeases
    steps:
      - id: leases
        uses: leases.replace
        with: { revision: '${{ steps.usable.restore.revision }}', patroni: '${{ inputs.plan.patroni }}' }
        retry: { attempts: 3 }
        undo: snapshot.discard
      - id: safe
        uses: recover.revise
        with: { decision: '${{ steps.usable }}', replaced: '${{ steps.leases }}' }
      - set: { decision: '${{ steps.safe }}' }
  - id: stage
    forEach: inputs.plan.seats
    as: node
    maxParallel: 10
    steps:
      - uses: etcd.restore.stage
        with:
          member: ${{ node.member }}
          host: ${{ node.host }}
          path: ${{ vars.decision.restore.paths[node.host] }}
          initialCluster: ${{ inputs.plan.initialCluster }}
          revision: ${{ vars.decision.restore.revision }}
          bumpBy: ${{ vars.decision.restore.bumpBy }}
        retry: { attempts: 3 }
        undo: snapshot.discard
outputs: ${{ vars.decision }}
