# yaml-language-server: $schema=../docs/runbook.schema.json
runbook: 1
name: etcd-enable-tls
title: Switch a cluster from plain connections to TLS, one member at a time
situation: Other settings, or a restart
description: |
  The run restarts the members in up to three rounds and keeps the quorum all the time. In the first round, every member
  gets its certificates. It then accepts both plain and TLS connections from clients on the same port, and can connect
  to peers that use TLS. In the second round, each member switches its own peer connections to TLS. In the third round,
  the members stop accepting plain connections from clients. The third round runs only with `plainClients: false`. Start
  the runbook again with that input once all clients use TLS.
inputs:
  cluster: { type: cluster, description: The cluster to change. The inventory must already have its `tls` }
  certificates:
    type: string
    default: ''
    description: >-
      Directory on the worker's machine with one subdirectory for each host, each with ca.crt, server.crt, server.key,
      peer.crt and peer.key. Leave it out if the files are already on the hosts
  files:
    type: string
    default: /etc/etcd/pki
    description: Directory for the certificates on the hosts, unless the settings of etcd already name the files
  plainClients: { type: boolean, default: true, description: Let clients still connect without TLS after the run }
  backup: { type: boolean, default: true, description: Take a verified backup first }
  soak: { type: duration, default: 5s, description: How long a member must stay healthy before the next one's turn }
  maxLag: { type: integer, default: 100, min: 1, description: How many log entries a healthy member may be behind }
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
      plainClients: ${{ inputs.plainClients }}
    else: ${{ inputs.cluster }} cannot switch to TLS

steps:
  - phase: Try the settings on every host
  - if: inputs.backup
    uses: etcd.backup
    with: { onSpare: true }
    onFailure: fail
  - id: trials # Every host tries the settings first, so that a problem shows before any member is stopped.
    if: steps.plan.trust
    forEach: steps.plan.order
    as: member
    steps:
      - call: etcd.try-settings
        onFailure: rollback

  - phase: Every member gets its certificates
  - id: trustMembers
    if: steps.plan.trust
    forEach: steps.plan.order
    as: member
    steps:
      - call: etcd.hand-over
      - call: etcd.stop
      - if: inputs.certificates != ""
        call: etcd.put-certificates
      - name: '${{ member.name }}: give it certificates'
        uses: etcd.config.set
        undo: etcd.config.restore
      - call: etcd.start
      - call: etcd.healthy-again

  - phase: Every member changes over to TLS with its peers
  - id: peersMembers
    if: steps.plan.peers
    forEach: steps.plan.order
    as: member
    steps:
      - call: etcd.hand-over
      - call: etcd.stop
      - name: '${{ member.name }}: tell the cluster that it speaks TLS with its peers'
        uses: etcd.member.update
        with: { scheme: https }
        undo:
          - uses: etcd.member.update
            with: { scheme: http }
      - name: '${{ member.name }}: have its peers speak TLS'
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
    name: 'inventory: ${{ inputs.cluster }} speaks TLS'
    uses: inventory.scheme
    with: { scheme: https }
    undo:
      - uses: inventory.scheme
        with: { scheme: http }
  - call: etcd.same-data
  - call: etcd-after-change # The known clients get the new URLs before the members refuse plain connections.

  - phase: Clients can speak TLS only, if that is wanted
  - id: clientsMembers
    if: steps.plan.clients
    forEach: steps.plan.order
    as: member
    steps:
      - call: etcd.hand-over
      - call: etcd.stop
      - name: '${{ member.name }}: let clients speak TLS only'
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
  members: ${{ steps.plan.order.map(m, m.name) }}
  plainClients: ${{ inputs.plainClients }}
  warnings: ${{ steps.plan.warnings }}
