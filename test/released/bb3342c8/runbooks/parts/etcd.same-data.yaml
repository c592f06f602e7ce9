# yaml-language-server: $schema=../../docs/runbook.schema.json
part: 1
name: etcd.same-data
description: Waits until all members are well and hold the same data. Its outputs are those of etcd.inspect.
inputs:
  cluster: { type: cluster }
  maxLag: { type: integer }
  oneVersion: { type: boolean, default: false, description: Refuse members whose data cannot be compared }
  recent: { type: boolean, default: false, description: The step before has compared the data }
steps:
  # This reads the keys of every member, so the run does it once and not while it waits.
  - id: after
    name: all members hold the same data
    gate: etcd.inspect
    with:
      maxLag: ${{ inputs.maxLag }}
      recent: ${{ inputs.recent }}
    until: >-
      gate.healthy && gate.learners == 0 && gate.problems.size() == 0 &&
      (inputs.oneVersion ? gate.agree && gate.comparable : gate.agree || gate.skew > 0 && !gate.comparable)
    every: 500ms
    timeout: 2m
outputs: ${{ steps.after }}
