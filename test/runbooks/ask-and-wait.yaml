# yaml-language-server: $schema=../../docs/runbook.schema.json
runbook: 1
name: ask-and-wait
title: Ask a person, then see that all members are well
description: For test/process/ui.full.test.ts.

inputs:
  cluster: { type: cluster, description: The cluster }

cluster: ${{ inputs.cluster }}

steps:
  - id: before
    uses: etcd.inspect
    with: { cluster: '${{ inputs.cluster }}' }

  - id: consent
    name: a person agrees
    approve:
      message: |
        **${{ steps.before.voters }} members** of ${{ inputs.cluster }} run etcd ${{ steps.before.version }}.
        Shall the run go on?

  - id: well
    name: all members are well
    gate: etcd.inspect
    with: { cluster: '${{ inputs.cluster }}' }
    until: gate.healthy
    every: 500ms
    timeout: 3s
    else: 'not all members are well'

outputs:
  by: ${{ steps.consent.by }}
  comment: ${{ steps.consent.comment }}
