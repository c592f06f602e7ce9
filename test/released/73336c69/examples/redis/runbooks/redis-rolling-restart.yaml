# yaml-language-server: $schema=../../../docs/runbook.schema.json
runbook: 1
name: redis-rolling-restart
title: Restart every Redis server, primary last
description: |
  Use this after a configuration change or a Redis update. The replicas are restarted one at a time. Then a replica
  takes over and the old primary is restarted. Writes are paused for a few seconds during the failover.

inputs:
  cluster: { type: cluster, description: The cluster to restart }
  soak: { type: duration, default: 5s, description: How long to stay healthy after each restart }

checks:
  - id: before
    uses: cluster.inspect
    else: Repair ${{ inputs.cluster }} first
  - name: a replica exists
    assert:
      - that: steps.before.margin >= 1
        else: ${{ inputs.cluster }} has no replica to fail over to.

steps:
  - id: servers
    forEach: steps.before.members.sortedBy(m, m.isLeader)
    as: server
    with:
      host: ${{ server.host }}
    steps:
      # Sentinel may have promoted a different primary since the run started.
      - id: now
        uses: redis.member

      - id: handOver
        if: steps.now.leader
        steps:
          - id: failover
            uses: redis.failover
          - name: ${{ server.name }} is replicating from the new primary
            gate: cluster.inspect
            until: gate.healthy && gate.leader != server.name
            timeout: 10m
            else: The failover from ${{ server.name }} did not complete

      - id: restart
        uses: redis.restart

      - id: back
        name: ${{ server.name }} is replicating again and is stable
        gate: cluster.inspect
        until: gate.healthy
        stable: ${{ inputs.soak }}
        timeout: 10m
        else: ${{ server.name }} is not healthy after its restart

  - id: after
    uses: cluster.inspect

outputs:
  primary: ${{ steps.after.leader }}
