# yaml-language-server: $schema=../docs/runbook.schema.json
runbook: 1
name: etcd-readdress-rolling
title: Give the hosts of a cluster new addresses, one after another
situation: The hosts get new addresses
description: |
  This is the part of etcd-readdress for hosts that have their former and their new addresses. Members get certificates
  for both. Then each one restarts to listen on both addresses, and the others learn its new one. Clients can use either
  address until they know the new ones. In the end, every member restarts to listen only on its new address, and
  connects from it. Then take the former addresses from the hosts before any of them reboots. A cluster of one member is
  down while it restarts, so the run first asks for an approval.
inputs:
  cluster: { type: cluster, description: The cluster whose hosts get new addresses }
  addresses: { type: list, min: 1, description: 'New addresses as HOST=ADDRESS, such as h1=10.1.0.1. Others stay' }
  certificates:
    type: string
    default: ''
    description: >-
      Directory on the worker's machine with one subdirectory of new certificates for each host, if the present ones do
      not name both addresses
  backup: { type: boolean, default: true, description: Take a verified backup first }
  soak: { type: duration, default: 5s, description: How long a member must stay healthy before the next one's turn }
  maxLag: { type: integer, default: 100, min: 1, description: How many log entries a healthy member may be behind }
with:
  member: ${{ member.member }}
  host: ${{ member.host }}
  address: ${{ member.address }}
  former: ${{ member.former }}
  alone: ${{ steps.before.voters == 1 }}
  maxLag: ${{ inputs.maxLag }}

checks:
  - id: before
    call: etcd.can-spare
    with: { resumed: true } # An interrupted run may have left peer URLs that differ from the inventory.
  - id: plan
    uses: etcd.readdress.check
    with:
      addresses: ${{ inputs.addresses }}
      way: rolling
      certificates: ${{ inputs.certificates }}
    else: The hosts of ${{ inputs.cluster }} cannot get these addresses

steps:
  - phase: Prepare for both addresses
  - id: consent
    name: ${{ inputs.cluster }} does not answer while its only member restarts
    if: steps.before.voters == 1
    approve:
      covers: { harm: outage }
      message: |
        ${{ inputs.cluster }} has only one member. It does not answer while this member restarts, which takes some
        seconds and happens up to twice. Change its address now?
  - if: inputs.backup
    uses: etcd.backup
    with: { onSpare: true }
    onFailure: fail
  # Peers soon connect from their new addresses. The last steps close the former ones.
  - name: open the firewall for the new addresses
    uses: firewall.ports
    with:
      also: ${{ steps.plan.members.map(m, m.address) }}
    undo: firewall.ports
  - id: certificates # etcd reads its certificate again for every connection, so no member restarts for this.
    name: bring certificates for both addresses
    forEach: steps.plan.members.filter(m, m.certificates != "kept")
    as: member
    steps:
      - call: etcd.certify-addresses
        with:
          source: ${{ member.certificates }}
          directory: ${{ inputs.certificates }}

  - phase: Give one member at a time its new address
  - id: members
    forEach: steps.plan.members.filter(m, m.moves).sortedBy(m, steps.before.byName[m.member].isLeader)
    as: member
    steps:
      - call: etcd.hand-over
      - call: etcd.stop
      - id: listen
        name: '${{ member.member }}: let etcd listen on ${{ member.former }} and ${{ member.address }}'
        uses: etcd.config.set
        with:
          settings: ${{ member.both }}
        undo: etcd.config.restore
      - call: etcd.start
      - call: etcd.healthy-again
        with:
          id: ${{ steps.before.byName[member.member].id }}
          clusterId: ${{ steps.before.clusterId }}
          soak: 0s
      - id: peers
        name: '${{ member.member }}: tell the others its new address ${{ member.address }}'
        uses: etcd.member.update
        with:
          address: ${{ member.address }}
        undo:
          - uses: etcd.member.update
            with:
              address: ${{ member.former }}
              peerUrls: ${{ steps.before.byName[member.member].peerUrls }}
      - call: etcd.note-address
      - id: reached
        name: ${{ member.member }} is healthy at ${{ member.address }}, and stays so
        gate: etcd.inspect
        with:
          maxLag: ${{ inputs.maxLag }}
          hash: false
        until: gate.healthy && gate.byName[member.member].peerHost == member.host
        stable: ${{ inputs.soak }}
        every: 200ms
  - id: sources # A second address in the same network is not the one that the host connects from.
    forEach: steps.plan.members.filter(m, m.moves && steps.before.voters > 1)
    as: member
    steps:
      - uses: etcd.source
  - id: told
    call: etcd-after-change
    noReturn: Clients know the new addresses now. To go back, run etcd-readdress with the former ones.

  - phase: Give up the former addresses
  - id: forget # With the former address in its settings, etcd would not start once the host has lost it.
    name: take the former addresses out of the settings
    forEach: steps.plan.members.filter(m, m.settings.size() > 0)
    as: member
    steps:
      - uses: etcd.config.set
        with:
          settings: ${{ member.settings }}
  # Connections between members that use a former address would hang for minutes once the host has lost it.
  - id: newOnly
    name: restart every member with its new address only
    if: steps.before.voters > 1 || steps.plan.members.exists(m, m.both != m.settings)
    with:
      host: ${{ steps.before.members[0].host }}
    switch: steps.before.voters
    cases:
      '1':
        - uses: service.stop
          with: { alone: true }
        - uses: service.start
    else:
      - call: etcd-rolling-restart
        with:
          soak: ${{ inputs.soak }}
          maxLag: ${{ inputs.maxLag }}
  - id: after
    call: etcd.same-data

outputs:
  addresses: ${{ steps.plan.members.map(m, m.host + "=" + m.address) }}
  leader: ${{ steps.after.leader }}
  revision: ${{ steps.after.revision }}
