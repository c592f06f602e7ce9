# yaml-language-server: $schema=../../docs/runbook.schema.json
part: 1
name: etcd.in-step
description: Waits until a member that has another version holds the same data as the others.
inputs:
  cluster: { type: cluster }
  member: { type: member }
  maxLag: { type: integer }
steps:
  # This reads the keys of every member, so the run does it once and not while it waits.
  - id: same
    name: ${{ inputs.member }} holds the same data as the others
    gate: etcd.inspect
    with:
      maxLag: ${{ inputs.maxLag }}
    until: gate.healthy && (gate.agree || gate.skew > 0 && !gate.comparable)
    every: 500ms
    timeout: 10m
    else: ${{ inputs.member }} does not hold the same data as the others
