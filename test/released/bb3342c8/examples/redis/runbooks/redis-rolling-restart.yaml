# yaml-language-server: $schema=../../../docs/runbook.schema.json
runbook: 1
name: redis-rolling-restart
title: Restart every Redis server, the primary last
description: |
  Use this after a change of the configuration or an update of Redis. The replicas are restarted one at a time. Then a
  replica takes over, and the former primary is restarted. Writes wait for some seconds during that failover.

inputs:
  cluster: { type: cluster, description: The cluster to restart }
  soak: { type: duration, default: 5s, description: How long it must stay healthy after each restart }

checks:
  - id: before
    uses: cluster.inspect
    else: Repair ${{ inputs.cluster }} first
  - name: there is a replica
    assert:
      - that: steps.before.margin >= 1
        else: ${{ inputs.cluster }} has no replica that could take over.

steps:
  - id: servers
    forEach: steps.before.members.sortedBy(m, m.isLeader)
    as: server
    with:
      host: ${{ server.host }}
    steps:
      # Sentinel may have chosen another primary since the run began.
      - id: now
        uses: redis.member

      - id: handOver
        if: steps.now.leader
        steps:
          - id: failover
            uses: redis.failover
          - name: ${{ server.name }} follows another primary
            gate: cluster.inspect
            until: gate.healthy && gate.leader != server.name
            timeout: 10m
            else: The failover from ${{ server.name }} has not ended

      - id: restart
        uses: redis.restart

      - id: back
        name: ${{ server.name }} follows the primary again, and stays so
        gate: cluster.inspect
        until: gate.healthy
        stable: ${{ inputs.soak }}
        timeout: 10m
        else: ${{ server.name }} is not healthy after its restart

  - id: after
    uses: cluster.inspect

outputs:
  primary: ${{ steps.after.leader }}
