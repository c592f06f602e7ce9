# yaml-language-server: $schema=../../../docs/runbook.schema.json
runbook: 1
name: haproxy-drain
title: Drain a member from HAProxy
description: A beforeMember hook. The backend is named after the cluster, and each server after its member.
inputs:
  cluster: { type: cluster, description: The cluster }
  member: { type: string, description: The member to drain }
  grace: { type: duration, default: 10s, description: How long its sessions may take to end }
with:
  server: ${{ inputs.cluster }}/${{ inputs.member }}

steps:
  - forEach: inventory.groups.balancers
    as: balancer
    with:
      host: ${{ balancer }}
    steps:
      - name: send no new requests to ${{ inputs.member }}
        uses: haproxy.command
        with:
          command: set server ${{ inputs.cluster }}/${{ inputs.member }} state maint
      - name: wait for its sessions to end
        gate: haproxy.server
        until: gate.status.startsWith("MAINT") && gate.sessions == 0
        every: 200ms
        timeout: ${{ inputs.grace }}
        rescue: # A watch never ends by itself. Its client reconnects to another member.
          - name: close the remaining sessions
            uses: haproxy.command
            with:
              command: shutdown sessions server ${{ inputs.cluster }}/${{ inputs.member }}
          - name: confirm that no session remains
            gate: haproxy.server
            until: gate.status.startsWith("MAINT") && gate.sessions == 0
            timeout: 10s
