# yaml-language-server: $schema=../../docs/runbook.schema.json
part: 1
name: etcd.hand-over
description: Makes a member ready to stop. All members must be healthy, and another one leads afterwards.
inputs:
  cluster: { type: cluster }
  member: { type: member }
  maxLag: { type: integer }
  hash: { type: boolean, default: false, description: Compare the data of the members too }
  patience: { type: duration, default: 30s, description: How long to wait until all members are healthy }
steps:
  # The leadership can move by itself, so the run looks for the leader only now.
  - id: now
    name: all members are healthy just before the stop
    gate: etcd.inspect
    with:
      maxLag: ${{ inputs.maxLag }}
      hash: ${{ inputs.hash }}
    until: gate.healthy && gate.alarms.size() == 0 && gate.learners == 0 && gate.maxLag <= inputs.maxLag
    every: 200ms
    timeout: ${{ inputs.patience }}
    else: A member is unhealthy, so none was stopped
  # A leader hands over before it is stopped, so that clients do not wait for an election.
  - id: leadership
    if: steps.now.leader == inputs.member && steps.now.voters > 1
    uses: etcd.leader.move
    with:
      from: ${{ inputs.member }}
