# yaml-language-server: $schema=../../docs/runbook.schema.json
part: 1
name: etcd.same-data
description: Waits until all members are healthy and have the same data. Returns the outputs of etcd.inspect.
inputs:
  cluster: { type: cluster }
  maxLag: { type: integer }
  oneVersion: { type: boolean, default: false, description: Fail if the members' data cannot be compared }
  recent: { type: boolean, default: false, description: The previous step has already compared the data }
steps:
  # This reads every member's keys, so it is kept separate from the health polling.
  - id: after
    name: all members have the same data
    gate: etcd.inspect
    with:
      maxLag: ${{ inputs.maxLag }}
      recent: ${{ inputs.recent }}
    until: >-
      gate.healthy && gate.learners == 0 && gate.problems.size() == 0 &&
      (inputs.oneVersion ? gate.agree && gate.comparable : gate.agree || gate.skew > 0 && !gate.comparable)
    every: 500ms
    timeout: 2m
    else: Could not confirm that all members are healthy and have the same data. Run etcd-inspect, then retry
outputs: ${{ steps.after }}
