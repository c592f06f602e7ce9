# yaml-language-server: $schema=../../../docs/runbook.schema.json
runbook: 1
name: haproxy-return
title: Return a member to HAProxy
description: An afterMember hook. It also adds a new member, and updates the address of one that has moved.
inputs:
  cluster: { type: cluster, description: The cluster }
  member: { type: string, description: The member }
  host: { type: host, description: The host that the member is on now }
with:
  server: ${{ vars.server }}

steps:
  - set:
      server: ${{ inputs.cluster }}/${{ inputs.member }}
      address: ${{ inventory.hosts[inputs.host].address }}
      port: ${{ inventory.hosts[inputs.host].vars.get("client_port", 2379) }}
      options: ${{ inventory.clusters[inputs.cluster].vars.haproxy_options }}
  - forEach: inventory.groups.balancers
    as: balancer
    with:
      host: ${{ balancer }}
    steps:
      - id: known
        uses: haproxy.server
      - switch: steps.known.exists
        cases:
          true:
            - name: point ${{ inputs.member }} at ${{ inputs.host }}
              uses: haproxy.command
              with:
                command: set server ${{ vars.server }} addr ${{ vars.address }} port ${{ vars.port }}
                reply: changed from|no need to change|^$
          false:
            - name: add ${{ inputs.member }}
              uses: haproxy.command
              with:
                command: add server ${{ vars.server }} ${{ vars.address }}:${{ vars.port }} ${{ vars.options }}
                reply: New server registered
            - name: start its health checks
              uses: haproxy.command
              with:
                command: enable health ${{ vars.server }}
      - name: send requests to ${{ inputs.member }}
        uses: haproxy.command
        with:
          command: set server ${{ vars.server }} state ready
      - name: wait until HAProxy reports it as up
        gate: haproxy.server
        until: gate.status.startsWith("UP")
        timeout: 30s
