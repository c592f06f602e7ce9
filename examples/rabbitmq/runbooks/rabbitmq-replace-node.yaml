# yaml-language-server: $schema=../../../docs/runbook.schema.json
runbook: 1
name: rabbitmq-replace-node
title: Replace a node of a RabbitMQ cluster with one on another host
description: |
  Use this to leave a host, or after one has died. The new host needs RabbitMQ as the package starts it, with the
  Erlang cookie of the cluster and without queues. Its node gets a replica of every quorum queue before the old
  node goes. Classic queues have no replicas, so empty those of the old node first.

inputs:
  cluster: { type: cluster, description: The cluster }
  member: { type: member, description: The member to replace }
  to: { type: host, description: The host of the new node }

with:
  host: ${{ inputs.to }}

checks:
  - id: before
    uses: cluster.inspect
    allowProblems: true

  - set:
      old: ${{ steps.before.byName[inputs.member] }}
      others: ${{ steps.before.members.filter(m, m.name != inputs.member) }}

  - name: the other nodes are healthy
    assert:
      - that: vars.others.size() > 0 && vars.others.all(m, m.healthy)
        else: 'Repair the other nodes first: ${{ steps.before.problems.join("; ") }}'

  - id: cluster
    name: see which nodes the cluster has
    uses: rabbitmq.nodes
    with:
      host: ${{ vars.others[0].host }}

  - id: new
    name: look at RabbitMQ on ${{ inputs.to }}
    uses: rabbitmq.nodes

  - id: queues
    name: look for queues on ${{ inputs.to }}
    uses: host.run.read
    with:
      run: [rabbitmqctl, --silent, list_queues, name]
      returns: lines

  - name: RabbitMQ on ${{ inputs.to }} has no cluster and no queues
    assert:
      - that: steps.new.all.size() == 1
        else: '${{ steps.new.self }} already has a cluster: ${{ steps.new.all.join(", ") }}'
      - that: steps.queues.returned.size() == 0
        else: '${{ steps.new.self }} would lose its queues: ${{ steps.queues.returned.join(", ") }}'

steps:
  - phase: Add the new node

  - id: join
    name: '${{ steps.new.self }}: join the cluster'
    uses: host.run.change
    with:
      env:
        PARTNER: ${{ steps.cluster.self }}
      run: rabbitmqctl stop_app && rabbitmqctl join_cluster "$PARTNER" && rabbitmqctl start_app
    undo:
      - name: '${{ steps.new.self }}: leave the cluster'
        uses: host.run.change
        with:
          env:
            NODE: ${{ steps.new.self }}
          stopOnError: true
          run: |
            rabbitmq-queues shrink "$NODE" --errors-only
            rabbitmqctl stop_app
            rabbitmqctl reset
            rabbitmqctl start_app

  - id: replicas
    name: '${{ steps.new.self }}: add a replica of every quorum queue'
    uses: host.run.change
    with:
      run: [rabbitmq-queues, grow, '${{ steps.new.self }}', all, --errors-only]

  - name: '${{ steps.new.self }}: all replicas are complete'
    gate: host.run.read
    with:
      run: [rabbitmq-diagnostics, check_if_new_quorum_queue_replicas_have_finished_initial_sync]
    until: gate.exitCode == 0
    every: 2s
    timeout: 1h

  - phase: Remove the old node

  - id: leave
    if: vars.old.reachable
    steps:
      - id: stop
        name: '${{ inputs.member }}: stop RabbitMQ on ${{ vars.old.host }} for good'
        uses: host.run.disrupt
        with:
          host: ${{ vars.old.host }}
          run: [systemctl, disable, --now, rabbitmq-server.service]
        undo:
          - name: '${{ inputs.member }}: start RabbitMQ on ${{ vars.old.host }}'
            uses: host.run.change
            with:
              run: [systemctl, enable, --now, rabbitmq-server.service]

  - id: now
    name: find the node that is gone
    uses: rabbitmq.nodes

  - set:
      gone: ${{ steps.now.all.filter(node, !(node in steps.now.running)) }}

  - name: only the old node is gone
    assert:
      - that: vars.gone.size() == 1
        else: 'Nodes that do not run: ${{ vars.gone.join(", ") }}. Exactly one was expected.'

  - id: forget
    name: '${{ vars.gone[0] }}: remove it from the cluster'
    uses: host.run.change
    with:
      run: [rabbitmqctl, forget_cluster_node, '${{ vars.gone[0] }}']
    noReturn: the cluster no longer knows the old node

  - uses: inventory.move
    with:
      member: ${{ inputs.member }}

  - name: all nodes are healthy
    gate: cluster.inspect
    until: gate.healthy
    every: 2s
    timeout: 5m

outputs:
  node: ${{ steps.new.self }}
