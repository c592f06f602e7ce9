# yaml-language-server: $schema=../docs/runbook.schema.json
runbook: 1
name: etcd-readdress-rolling
title: Change the host addresses of a cluster, one host at a time
situation: Host addresses are changing
description: |
  This is the part of etcd-readdress for hosts that have both their old and their new addresses. The members get
  certificates that cover both. Each member then restarts to listen on both addresses, and its peers are given the new
  one. Clients can use either address until they have been updated. Finally, every member restarts to listen on and
  connect from its new address only. After the run, remove the old addresses from the hosts before any of them reboots.
  A change to or from a DNS name needs only the first restart.
  A single-member cluster is unavailable while it restarts, so the run asks for approval first.
inputs:
  cluster: { type: cluster, description: The cluster whose host addresses are changing }
  addresses:
    type: list
    min: 1
    description: >-
      New IP addresses or DNS names as HOST=ADDRESS, such as h1=10.1.0.1 or h1=etcd1.example.com. Other hosts are
      unchanged
  certificates:
    type: string
    default: ''
    description: >-
      Directory on the worker machine with one subdirectory of new certificates per host. Needed if the current
      certificates do not cover both addresses
  backup: { type: boolean, default: true, description: Take a verified backup first }
  soak: { type: duration, default: 5s, description: How long each member must stay healthy before moving on }
  maxLag: { type: integer, default: 100, min: 1, description: 'Maximum lag of a healthy member, in log entries' }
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
  - id: clients
    uses: etcd.clients
    with:
      readdressed: ${{ steps.plan.members }}

steps:
  - phase: Prepare for both addresses
  - id: consent
    name: change the addresses of ${{ inputs.cluster }}
    approve:
      covers: { harm: '${{ steps.before.voters == 1 ? "outage" : "disruption" }}' }
      whenRequired: '${{ steps.before.voters == 1 ? "" : "disruption" }}'
      consequences:
        - ${{ steps.clients.consequences }}
        - { if: steps.before.voters == 1, kind: problem, text: '${{ inputs.cluster }} has only one member.' }
        - kind: change
          text: ${{ steps.plan.members.map(m, m.moves, m.host + ' ' + m.former + ' -> ' + m.address).join(', ') }}.
        - kind: effect
          text: >-
            ${{ steps.before.voters == 1 ? "It will be unavailable while that member restarts, which takes a few seconds and happens up to twice."
            : "The members restart in turn." }}
  - call: etcd.retire-endpoint
    with: { clients: '${{ steps.clients }}', serves: false }
  - if: inputs.backup
    uses: etcd.backup
    with: { onSpare: true }
    onFailure: fail
  # Peers will soon connect from their new addresses. The last steps close the firewall to the old ones.
  - name: open the firewall for the new addresses
    uses: firewall.ports
    with:
      also: ${{ steps.plan.members.map(m, m.address) }}
    undo: firewall.ports
  - if: steps.clients.patroni.size() > 0 # A rollback writes the old addresses again.
    uses: patroni.hosts
    undo: patroni.hosts
  - id: certificates # etcd reloads its certificate for every connection, so no restart is needed.
    name: install certificates for both addresses
    forEach: steps.plan.members.filter(m, m.certificates != "kept")
    as: member
    steps:
      - call: etcd.certify-addresses
        with:
          source: ${{ member.certificates }}
          directory: ${{ inputs.certificates }}

  - phase: Change the address of one member at a time
  - id: members
    forEach: steps.plan.members.filter(m, m.moves).sortedBy(m, steps.before.byName[m.member].isLeader)
    as: member
    steps:
      - call: etcd.hand-over
      - call: etcd.stop
      - id: listen
        name: >-
          ${{ member.member }}:
          ${{ member.byName ? 'advertise' : 'listen on both ' + member.former + ' and' }} ${{ member.address }}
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
        name: '${{ member.member }}: change its peer address to ${{ member.address }}'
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
        name: ${{ member.member }} is healthy and stable at ${{ member.address }}
        gate: etcd.inspect
        with:
          maxLag: ${{ inputs.maxLag }}
          hash: false
        until: gate.healthy && gate.byName[member.member].peerHost == member.host
        stable: ${{ inputs.soak }}
        every: 200ms
  - id: sources # A host does not use a secondary address in the same subnet for outgoing connections.
    forEach: steps.plan.members.filter(m, m.moves && !m.byName && steps.before.voters > 1)
    as: member
    steps:
      - uses: etcd.source
  - id: told
    call: etcd-after-change
    noReturn: Clients now use the new addresses. To go back, run etcd-readdress with the old ones.

  - phase: Stop using the old addresses
  - { id: learning, uses: etcd.clients }
  - call: etcd.retire-endpoint
    with: { clients: '${{ steps.learning }}' }
  - id: forget # etcd would fail to start if its configuration still had an address that the host no longer has.
    name: remove the old addresses from the configuration
    forEach: steps.plan.members.filter(m, m.settings.size() > 0)
    as: member
    steps:
      - uses: etcd.config.set
        with:
          settings: ${{ member.settings }}
  # Peer connections that use an old address would hang for minutes once that address is removed from the host.
  - id: newOnly
    name: restart every member with its new address only
    if: >-
      steps.plan.members.exists(m, m.both != m.settings) || steps.before.voters > 1 &&
      (steps.plan.members.exists(m, m.moves && !m.byName) || !steps.plan.members.exists(m, m.byName))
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
  - id: database
    call: etcd.patroni-outcome
    with: { before: '${{ steps.clients.patroni }}' }

outputs:
  summary: >-
    ${{ inputs.cluster }} is serving at ${{ steps.plan.members.map(m, m.host + "=" + m.address).join(", ") }}.
  highlights: [patroni]
  addresses: ${{ steps.plan.members.map(m, m.host + "=" + m.address) }}
  leader: ${{ steps.after.leader }}
  revision: ${{ steps.after.revision }}
  endpointsBefore: ${{ steps.clients.before }}
  endpoints: ${{ steps.clients.after }}
  connected: ${{ steps.clients.connected }}
  patroni: ${{ steps.database.lines }}
  todo: ${{ steps.clients.todo }}
