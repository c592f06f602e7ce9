# yaml-language-server: $schema=../../../docs/runbook.schema.json
runbook: 1
name: redis-start-replica
title: Start a stopped Redis replica
description: Starts a server while another one is the primary, and waits until it is replicating.

inputs:
  cluster: { type: cluster, description: The cluster }
  member: { type: member, description: The member to start }

checks:
  - id: before
    uses: cluster.inspect
    allowProblems: true
  - name: the member can be started
    assert:
      - that: steps.before.byName[inputs.member].serves == "no"
        else: ${{ inputs.member }} is not known to be stopped.
      - that: steps.before.leader != ""
        else: ${{ inputs.cluster }} has no single primary. Wait for Sentinel to promote one.

steps:
  - id: start
    uses: redis.restart
    with:
      host: ${{ steps.before.byName[inputs.member].host }}
  - id: back
    name: ${{ inputs.member }} is healthy
    gate: cluster.inspect
    until: gate.byName[inputs.member].healthy
    timeout: 10m
