# yaml-language-server: $schema=../docs/runbook.schema.json
runbook: 1
name: etcd-enable-tls
title: Switch a cluster from plaintext to TLS, one member at a time
situation: You need to reconfigure or restart etcd
description: |
  The run restarts the members in up to three rounds and maintains quorum throughout. In the first round, each member
  gets its certificates. It then accepts both plaintext and TLS client connections on the same port, and can connect to
  peers that use TLS. In the second round, each member switches its own peer connections to TLS. In the third round, the
  members stop accepting plaintext client connections. Clients can only switch to TLS after the first round, so the run
  asks before the third, unless `plainClients` is set. If you keep plaintext connections, run this runbook again once
  all clients use TLS.
inputs:
  cluster: { type: cluster, description: The cluster to change. Its `tls` section must already be in the inventory }
  certificates:
    type: string
    default: ''
    description: >-
      Directory on the worker machine with one subdirectory per host, each containing ca.crt, server.crt, server.key,
      peer.crt and peer.key. Omit it if the files are already on the hosts
  files:
    type: string
    default: /etc/etcd/pki
    description: Certificate directory on the hosts, unless the etcd configuration already specifies the files
  plainClients:
    type: boolean
    required: false
    description: Whether to keep accepting client connections without TLS or a certificate. If omitted, the run asks
  backup: { type: boolean, default: true, description: Take a verified backup first }
  soak: { type: duration, default: 5s, description: How long each member must stay healthy before moving on }
  maxLag: { type: integer, default: 100, min: 1, description: 'Maximum lag of a healthy member, in log entries' }
with:
  member: ${{ member.name }}
  host: ${{ member.host }}
  alone: false
  id: ${{ member.id }}
  clusterId: ${{ steps.before.clusterId }}
  soak: ${{ inputs.soak }}
  maxLag: ${{ inputs.maxLag }}
  settings: ${{ member.trust }}
  certificates: ${{ inputs.certificates }}

checks:
  - id: before
    call: etcd.can-spare
    with: { single: false, resumed: true } # An interrupted run may have left URLs that differ from the inventory.
  - id: plan
    uses: etcd.tls.check
    with:
      certificates: ${{ inputs.certificates }}
      files: ${{ inputs.files }}
      plainClients: ${{ inputs.plainClients == true }}
    else: ${{ inputs.cluster }} cannot switch to TLS

steps:
  - phase: Test the configuration on every host
  - if: inputs.backup
    uses: etcd.backup
    with: { onSpare: true }
    onFailure: fail
  - id: trials # Test on every host first to catch problems before any member is stopped.
    if: steps.plan.trust
    forEach: steps.plan.order
    as: member
    steps:
      - call: etcd.try-settings
        onFailure: rollback

  - phase: Install certificates on every member
  - id: trustMembers
    if: steps.plan.trust
    forEach: steps.plan.order
    as: member
    steps:
      - call: etcd.hand-over
      - call: etcd.stop
      - if: inputs.certificates != ""
        call: etcd.put-certificates
      - name: '${{ member.name }}: configure certificates'
        uses: etcd.config.set
        undo: etcd.config.restore
      - call: etcd.start
      - call: etcd.healthy-again

  - phase: Switch peer connections to TLS
  - id: peersMembers
    if: steps.plan.peers
    forEach: steps.plan.order
    as: member
    steps:
      - call: etcd.hand-over
      - call: etcd.stop
      - name: '${{ member.name }}: change its peer URLs to https'
        uses: etcd.member.update
        with: { scheme: https }
        undo:
          - uses: etcd.member.update
            with: { scheme: http }
      - name: '${{ member.name }}: enable TLS for peers'
        uses: etcd.config.set
        with:
          settings: ${{ member.peers }}
        undo:
          - uses: etcd.config.set
            with:
              settings: ${{ member.peersBack }}
      - call: etcd.start
      - call: etcd.healthy-again
  - id: record
    name: 'inventory: ${{ inputs.cluster }} uses TLS'
    uses: inventory.scheme
    with: { scheme: https }
    undo:
      - uses: inventory.scheme
        with: { scheme: http }
  - call: etcd.same-data
  - call: etcd-after-change # Give known clients the new URLs before the members reject plaintext connections.

  - phase: Require TLS for clients
  - set: { plainClients: '${{ inputs.plainClients == true }}' }
  - if: steps.plan.clients && inputs.plainClients == null
    steps:
      - id: requireTls
        name: decide whether ${{ inputs.cluster }} requires TLS for clients
        ask:
          type: boolean
          brief: ${{ inputs.cluster }} still accepts clients without TLS or a certificate. Refuse them from now on?
          message: |
            ${{ inputs.cluster }} uses TLS, but anyone who can reach its client ports can still connect without TLS or a certificate. Refuse such clients from now on?

            - `true` restarts each member once more. Clients that still use `http://` lose access, so switch them first.
            - `false` leaves the ports open until you run etcd-enable-tls again.

            To answer in advance, set `plainClients`. See "Set plainClients for etcd-enable-tls" in CHANGELOG.md.
      - set: { plainClients: '${{ !steps.requireTls.answer }}' }
  - id: clientsMembers
    if: steps.plan.clients && !vars.plainClients
    forEach: steps.plan.order
    as: member
    steps:
      - call: etcd.hand-over
      - call: etcd.stop
      - name: '${{ member.name }}: require TLS for clients'
        uses: etcd.config.set
        with:
          settings: ${{ member.clients }}
        undo:
          - uses: etcd.config.set
            with:
              settings: ${{ member.clientsBack }}
      - call: etcd.start
      - call: etcd.healthy-again
  - call: etcd.same-data

outputs:
  summary: >-
    The members of ${{ inputs.cluster }} use TLS.
  highlights: [plainClients]
  members: ${{ steps.plan.order.map(m, m.name) }}
  plainClients: ${{ vars.plainClients }}
  warnings: ${{ steps.plan.warnings }}
