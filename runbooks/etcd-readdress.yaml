# yaml-language-server: $schema=../docs/runbook.schema.json
runbook: 1
name: etcd-readdress
title: Change the host addresses or DNS names of a cluster
situation: Host addresses are changing
description: |
  The hosts, members and data stay the same. Only the addresses change: in the member list, the etcd configuration, the
  certificates, the inventory and everything that depends on the member list. First assign each host its new address,
  and keep the old one if it still works. The certificates must cover both addresses. On a Kubernetes control plane, the
  run generates them with kubeadm. Otherwise, issue them yourself and put them in the `certificates` directory. If they
  are missing, the run stops before making any change and prints a command that generates them. If the old addresses
  still work, the run changes one member at a time and the cluster stays available. If they are gone, the members cannot
  reach each other and quorum is lost. The run then temporarily redirects the old addresses, so that the members recover
  with all their data. Redirecting from IPv4 to IPv6 is not possible. A single-member cluster is unavailable while its
  member restarts.

  A host can also change from its address to a DNS name, or back. The name must resolve to that address on every host and
  on the worker.
quorum: lost
inputs:
  cluster: { type: cluster, description: The cluster whose host addresses are changing }
  addresses:
    type: list
    min: 1
    description: >-
      New IP addresses or DNS names as HOST=ADDRESS, such as h1=10.1.0.1 or h1=etcd1.example.com. Other hosts are
      unchanged
  way:
    type: enum
    values: [auto, rolling, together]
    default: auto
    description: >-
      "rolling" changes one member at a time, "together" is for when the old addresses are gone, and "auto" chooses for
      you
  certificates:
    type: string
    default: ''
    description: >-
      Directory on the worker machine with one subdirectory of new certificates per host. Needed if the current
      certificates do not cover both addresses
  soak: { type: duration, default: 5s, description: How long members must stay healthy before moving on }
with:
  addresses: ${{ inputs.addresses }}
  directory: ${{ inputs.certificates }}
  member: ${{ member.member }}
  host: ${{ member.host }}
  address: ${{ member.address }}
  settings: ${{ member.settings }}
  hosts: ${{ steps.plan.members.map(m, m.moves, m.host) }}
  former: ${{ steps.plan.former }}

checks:
  - id: plan
    uses: etcd.readdress.check
    with:
      way: ${{ inputs.way }}
      certificates: ${{ inputs.certificates }}
    else: The hosts of ${{ inputs.cluster }} cannot get these addresses
  - id: clients
    uses: etcd.clients
    with:
      readdressed: ${{ steps.plan.members }}
      down: ${{ steps.plan.members.map(m, steps.plan.way == "together", m.host) }}

steps:
  - id: rolling
    name: change one member at a time
    if: steps.plan.way == "rolling"
    call: etcd-readdress-rolling
    with:
      certificates: ${{ inputs.certificates }}
      soak: ${{ inputs.soak }}
  - id: together
    name: change all members at once
    if: steps.plan.way == "together"
    steps:
      - id: record
        name: record the new addresses in the inventory
        forEach: steps.plan.members.filter(m, m.moves)
        as: member
        steps:
          - call: etcd.note-address
            with:
              former: ${{ member.former }}
      - id: certificates # Without the new certificates, a member that is still running would reject the quorum check.
        name: install certificates for both addresses
        forEach: steps.plan.members.filter(m, m.certificates != "kept")
        as: member
        steps:
          - call: etcd.certify-addresses
            with:
              source: ${{ member.certificates }}
              former: ${{ member.former }}
      - id: quorum
        uses: etcd.quorum.check
      - name: quorum is lost
        onFailure: rollback
        assert:
          - that: steps.quorum.lost || steps.plan.members.size() == 1
            else: >-
              ${{ inputs.cluster }} still has quorum: ${{ steps.quorum.why }} Restore the old addresses on the hosts,
              run this runbook again with way: rolling, and keep those addresses until it finishes.
      # A single member has quorum by itself. If it listens on all addresses, it is already serving at the new one.
      - id: serving
        name: the only member is serving at its new address
        if: '!steps.quorum.lost'
        call: etcd-readdress-rolling
        with:
          soak: ${{ inputs.soak }}
      - id: lost
        name: restore quorum
        if: steps.quorum.lost
        steps:
          - call: etcd.retire-endpoint
            with: { clients: '${{ steps.clients }}', serves: false }
          - name: open the firewall for the new addresses
            uses: firewall.ports
            with: { planned: true }
          - id: stop
            name: stop the unavailable members
            forEach: steps.plan.members.filter(m, m.moves)
            as: member
            steps:
              - uses: service.stop
                noReturn: >-
                  No member can serve at its former address, so a rollback would not restore quorum. Fix the problem and
                  retry.
              - uses: etcd.config.set
          - id: bridge # Each member's data has the old addresses of its peers, and changing them requires quorum.
            name: reconnect the members through their old addresses
            steps:
              - id: redirect
                forEach: steps.plan.members.filter(m, steps.plan.members.size() > 1)
                as: member
                steps:
                  - uses: etcd.redirect
              - id: start
                uses: service.startTogether
                with:
                  former: ${{ steps.plan.former }}
              - id: back
                name: quorum is restored
                gate: etcd.inspect
                with: { hash: false }
                until: gate.healthy
                stable: 1s
                every: 200ms
                else: >-
                  The members are running but did not reach quorum. If a host has rebooted in the meantime, its redirect
                  is gone, so run etcd-readdress again
              - id: peers
                forEach: steps.plan.members.filter(m, m.moves)
                as: member
                steps:
                  - name: '${{ member.member }}: change its peer address to ${{ member.address }}'
                    uses: etcd.member.update
            always:
              - forEach: steps.plan.members.filter(m, steps.plan.members.size() > 1)
                as: member
                steps:
                  - uses: etcd.redirect.end
          - id: reached
            name: all members are healthy and stable at their new addresses
            gate: etcd.inspect
            until: gate.healthy && gate.agree && gate.problems.size() == 0
            stable: ${{ inputs.soak }}
            every: 500ms
          - uses: etcd.backup
            with: { onSpare: true }
            skippable: true
          - id: told
            call: etcd-after-change
  - id: database
    call: etcd.patroni-outcome
    with: { before: '${{ steps.clients.patroni }}' }

outputs:
  summary: >-
    ${{ inputs.cluster }} is serving at ${{ steps.plan.members.map(m, m.host + "=" + m.address).join(", ") }}.
  highlights: [patroni]
  way: ${{ steps.plan.way }}
  addresses: ${{ steps.plan.members.map(m, m.host + "=" + m.address) }}
  endpointsBefore: ${{ steps.clients.before }}
  endpoints: ${{ steps.clients.after }}
  connected: ${{ steps.clients.connected }}
  patroni: ${{ steps.database.lines }}
  todo: ${{ steps.clients.todo }}
