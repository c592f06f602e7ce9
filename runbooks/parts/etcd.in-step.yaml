# yaml-language-server: $schema=../../docs/runbook.schema.json
part: 1
name: etcd.in-step
internal: true
description: Waits until a member that is running a different version has the same data as the others.
inputs:
  cluster: { type: cluster }
  member: { type: member }
  maxLag: { type: integer }
steps:
  # This reads every member's keys, so it is kept separate from the health polling.
  - id: same
    name: ${{ inputs.member }} has the same data as the others
    gate: etcd.inspect
    with:
      maxLag: ${{ inputs.maxLag }}
    until: gate.healthy && (gate.agree || gate.skew > 0 && !gate.comparable)
    every: 500ms
    timeout: 10m
    else: ${{ inputs.member }} does not have the same data as the others
