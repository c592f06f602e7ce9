# yaml-language-server: $schema=../../../docs/runbook.schema.json
runbook: 1
name: rabbitmq-start-node
title: Start a stopped RabbitMQ node
description: Starts a node with its existing data, and waits until it is serving clients.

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

steps:
  - id: start
    uses: host.run.change
    with:
      host: ${{ steps.before.byName[inputs.member].host }}
      run: systemctl start rabbitmq-server.service && rabbitmqctl start_app
  - id: back
    name: ${{ inputs.member }} is healthy
    gate: cluster.inspect
    until: gate.byName[inputs.member].healthy
    timeout: 10m
