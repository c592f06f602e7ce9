# yaml-language-server: $schema=../../../docs/runbook.schema.json
runbook: 1
name: rabbitmq-rolling-restart
title: Restart every node of a RabbitMQ cluster, one at a time
description: |
  Use this after a configuration change or an Erlang update. Each node is first drained of its queue leaders and
  clients. The run continues with the next node once the restarted one is serving clients again and RabbitMQ reports
  that no queue needs the next node for quorum.

inputs:
  cluster: { type: cluster, description: The cluster to restart }
  soak: { type: duration, default: 5s, description: How long each node must stay healthy before moving on }

checks:
  - id: before
    uses: cluster.inspect
    else: Repair ${{ inputs.cluster }} first
  - name: the cluster can tolerate losing a node
    assert:
      - that: steps.before.margin >= 1
        else: ${{ inputs.cluster }} has too few nodes to restart one safely.

steps:
  - id: nodes
    forEach: steps.before.members.sortedBy(m, m.name)
    as: node
    with:
      host: ${{ node.host }}
    steps:
      # Queue replicas need time to catch up after a restart.
      - name: ${{ node.name }} can be stopped safely
        gate: rabbitmq.spare
        until: gate.spare
        every: 2s
        timeout: 10m
        else: A queue would lose quorum without ${{ node.name }}

      - id: drain
        name: '${{ node.name }}: drain queues and clients'
        uses: host.run.disrupt
        with:
          run: [rabbitmq-upgrade, drain]
        undo:
          - name: '${{ node.name }}: resume serving clients'
            uses: host.run.change
            with:
              run: [rabbitmq-upgrade, revive]

      - id: restart
        name: '${{ node.name }}: restart RabbitMQ'
        uses: host.run.disrupt
        with:
          run: [systemctl, restart, rabbitmq-server.service]

      - id: back
        name: ${{ node.name }} is serving clients again and is stable
        gate: cluster.inspect
        until: gate.byName[node.name].healthy
        stable: ${{ inputs.soak }}
        every: 2s
        timeout: 10m
        else: ${{ node.name }} is not serving clients after its restart

outputs:
  restarted: ${{ steps.before.members.map(m, m.name) }}
