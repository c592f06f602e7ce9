# yaml-language-server: $schema=../../../docs/runbook.schema.json
runbook: 1
name: rabbitmq-rolling-restart
title: Restart every node of a RabbitMQ cluster, one at a time
description: |
  Use this after a change of the configuration or an update of Erlang. Each node first hands over its queues and
  clients. The run goes on to the next node when this one serves clients again, and when RabbitMQ says that no
  queue needs the next one for its quorum.

inputs:
  cluster: { type: cluster, description: The cluster to restart }
  soak: { type: duration, default: 5s, description: How long a node must stay healthy before the run goes on }

checks:
  - id: before
    uses: cluster.inspect
    else: Repair ${{ inputs.cluster }} first
  - name: the cluster can spare a node
    assert:
      - that: steps.before.margin >= 1
        else: ${{ inputs.cluster }} has too few nodes to restart one.

steps:
  - id: nodes
    forEach: steps.before.members.sortedBy(m, m.name)
    as: node
    with:
      host: ${{ node.host }}
    steps:
      # After a restart, the replicas of a queue need a while to catch up.
      - name: '${{ node.name }}: RabbitMQ can do without it'
        gate: rabbitmq.spare
        until: gate.spare
        every: 2s
        timeout: 10m
        else: A queue would lose its quorum without ${{ node.name }}

      - id: drain
        name: '${{ node.name }}: hand over its queues and clients'
        uses: host.run.disrupt
        with:
          run: [rabbitmq-upgrade, drain]
        undo:
          - name: '${{ node.name }}: serve clients again'
            uses: host.run.change
            with:
              run: [rabbitmq-upgrade, revive]

      - id: restart
        name: '${{ node.name }}: restart RabbitMQ'
        uses: host.run.disrupt
        with:
          run: [systemctl, restart, rabbitmq-server.service]

      - id: back
        name: ${{ node.name }} serves clients again, and stays so
        gate: cluster.inspect
        until: gate.byName[node.name].healthy
        stable: ${{ inputs.soak }}
        every: 2s
        timeout: 10m
        else: ${{ node.name }} does not serve clients after its restart

outputs:
  restarted: ${{ steps.before.members.map(m, m.name) }}
