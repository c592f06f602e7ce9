runbook: 1
name: ask-for-a-value
title: Ask for a value, remind, and wait for a time
inputs:
  cluster: { type: cluster, description: The cluster }
  at: { type: string, default: 2026-01-01T00:00Z, description: When to go on }
steps:
  - id: look
    uses: etcd.inspect
    with: { cluster: '${{ inputs.cluster }}' }
  - id: which
    name: choose a member
    ask:
      message: Which member of **${{ inputs.cluster }}**?
      values: ${{ steps.look.members.map(m, m.name) }}
      remind: 1s
  - wait: { until: '${{ inputs.at }}' }
  - wait: { window: 00:00-24:00, zone: Europe/Berlin }
outputs:
  host: ${{ steps.look.byName[steps.which.answer].host }}
  by: ${{ steps.which.by }}
