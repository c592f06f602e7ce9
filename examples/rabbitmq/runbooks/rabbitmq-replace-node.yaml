# yaml-language-server: $schema=../../../docs/runbook.schema.json
runbook: 1
name: rabbitmq-replace-node
title: Replace a RabbitMQ node with a new node on another host
description: |
  Use this to retire a host or to replace a failed one. The new host must be running a fresh RabbitMQ installation that
  has the cluster's Erlang cookie and no queues. The new node gets a replica of every quorum queue before the old node
  is removed. Classic queues have no replicas, so empty those on the old node first.

inputs:
  cluster: { type: cluster, description: The cluster }
  member: { type: member, description: The member to replace }
  to: { type: host, description: The host for the new node }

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
    name: list the cluster's nodes
    uses: rabbitmq.nodes
    with:
      host: ${{ vars.others[0].host }}

  - id: new
    name: inspect RabbitMQ on ${{ inputs.to }}
    uses: rabbitmq.nodes

  - id: queues
    name: check for queues on ${{ inputs.to }}
    uses: host.run.read
    with:
      run: [rabbitmqctl, --silent, list_queues, name]
      returns: lines

  - name: RabbitMQ on ${{ inputs.to }} is standalone and has no queues
    assert:
      - that: steps.new.all.size() == 1
        else: '${{ steps.new.self }} is already in a cluster: ${{ steps.new.all.join(", ") }}'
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

  - name: '${{ steps.new.self }}: all replicas are in sync'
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
        name: '${{ inputs.member }}: stop and disable RabbitMQ on ${{ vars.old.host }}'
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
    name: find the stopped node
    uses: rabbitmq.nodes

  - set:
      gone: ${{ steps.now.all.filter(node, !(node in steps.now.running)) }}

  - name: only the old node is stopped
    assert:
      - that: vars.gone.size() == 1
        else: 'Expected exactly one stopped node, but found: ${{ vars.gone.join(", ") }}.'

  - id: forget
    name: '${{ vars.gone[0] }}: remove from the cluster'
    uses: host.run.change
    with:
      run: [rabbitmqctl, forget_cluster_node, '${{ vars.gone[0] }}']
    noReturn: the old node has been removed from the cluster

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
