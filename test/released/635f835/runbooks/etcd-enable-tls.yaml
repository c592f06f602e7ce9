# yaml-language-server: $schema=../docs/runbook.schema.json
runbook: 1
name: etcd-enable-tls
title: Switch a cluster from plain connections to TLS, one member at a time
description: |
  The run restarts the members in up to three rounds and keeps the quorum all the time. In the first round,
  every member gets its certificates. It then accepts both plain and TLS connections from clients on the same
  port, and can connect to peers that use TLS. In the second round, each member switches its own peer
  connections to TLS. In the third round, the members stop accepting plain connections from clients. The third
  round runs only with `plainClients: false`. Start the runbook again with that input once all clients use
  TLS.

inputs:
  cluster:
    type: cluster
    description: The cluster to change. The inventory must already have its `tls`
  certificates:
    type: string
    default: ''
    description: Directory on the worker's machine with one subdirectory for each host, each with ca.crt, server.crt, server.key, peer.crt and peer.key. Leave it out if the files are already on the hosts
  files:
    type: string
    default: /etc/etcd/pki
    description: Directory for the certificates on the hosts, unless the settings of etcd already name the files
  plainClients:
    type: boolean
    default: true
    description: Let clients still connect without TLS after the run
  backup:
    type: boolean
    default: true
    description: Take a verified backup first
  soak:
    type: duration
    default: 5s
    description: How long a member must stay healthy before the run goes on to the next one
  maxLag:
    type: integer
    default: 100
    min: 1
    description: How many log entries a healthy member may be behind the others

cluster: ${{ inputs.cluster }}

steps:
  - id: before
    name: look at every member
    uses: etcd.inspect
    with: { cluster: '${{ inputs.cluster }}', maxLag: '${{ inputs.maxLag }}' }
    onFailure: fail

  # An interrupted run may have left URLs that differ from the inventory. This run accepts them.
  - name: the cluster can spare a member
    onFailure: fail
    assert:
      - that: steps.before.healthy && (steps.before.agree || steps.before.skew > 0 && !steps.before.comparable)
        else: "Fix the problems of ${{ inputs.cluster }} first: ${{ steps.before.problems.join(' ') }}"
      - that: steps.before.alarms.size() == 0 && steps.before.learners == 0
        else: "Fix the problems of ${{ inputs.cluster }} first: ${{ steps.before.problems.join(' ') }}"
      - that: steps.before.margin >= 1
        else: '${{ inputs.cluster }} would lose its quorum while a member is down (${{ steps.before.voters }} voters, margin ${{ steps.before.margin }}). Add members first (etcd-expand).'

  - id: plan
    uses: etcd.tls.check
    with:
      cluster: '${{ inputs.cluster }}'
      certificates: '${{ inputs.certificates }}'
      files: '${{ inputs.files }}'
      plainClients: '${{ inputs.plainClients }}'
    onFailure: fail

  - name: '${{ inputs.cluster }} can come to speak TLS'
    onFailure: fail
    assert:
      - that: steps.plan.problems.size() == 0
        else: "${{ inputs.cluster }} cannot switch to TLS: ${{ steps.plan.problems.join(' ') }}"

  - if: inputs.backup
    uses: etcd.backup
    with: { cluster: '${{ inputs.cluster }}' }
    onFailure: fail

  # Every host tries the settings first, so that a problem shows before any member is stopped.
  - id: trials
    if: steps.plan.trust
    forEach: steps.plan.order
    as: member
    steps:
      - if: inputs.certificates != ""
        uses: etcd.certificates.stage
        with:
          cluster: '${{ inputs.cluster }}'
          host: '${{ member.host }}'
          settings: '${{ member.trust }}'
          directory: '${{ inputs.certificates }}'
        onFailure: rollback
        undo:
          - uses: etcd.certificates.restore
            with:
              {
                cluster: '${{ inputs.cluster }}',
                host: '${{ member.host }}',
                settings: '${{ member.trust }}',
              }

      - uses: etcd.settings.try
        with:
          { cluster: '${{ inputs.cluster }}', host: '${{ member.host }}', settings: '${{ member.trust }}' }
        onFailure: rollback

  - id: trust
    name: every member gets its certificates
    if: steps.plan.trust
    steps:
      - id: trustMembers
        forEach: steps.plan.order
        as: member
        steps:
          - id: trustWell
            name: all members are healthy just before the stop
            gate: etcd.inspect
            with: { cluster: '${{ inputs.cluster }}', maxLag: '${{ inputs.maxLag }}', hash: false }
            until: gate.healthy && gate.alarms.size() == 0 && gate.learners == 0
            every: 200ms
            timeout: 30s

          # The leadership can move by itself, so the run looks for the leader again before each member.
          - id: trustNow
            name: find the leader
            uses: etcd.inspect
            with: { cluster: '${{ inputs.cluster }}', hash: false }

          - if: steps.trustNow.leader == member.name
            uses: etcd.leader.move
            with: { cluster: '${{ inputs.cluster }}', from: '${{ member.name }}' }

          - name: '${{ member.name }}: stop etcd on ${{ member.host }}'
            uses: service.stop
            with: { cluster: '${{ inputs.cluster }}', host: '${{ member.host }}' }
            undo:
              - uses: service.start
                with: { cluster: '${{ inputs.cluster }}', host: '${{ member.host }}' }
              - name: '${{ member.name }} is healthy as it was'
                gate: etcd.inspect
                with: { cluster: '${{ inputs.cluster }}', maxLag: '${{ inputs.maxLag }}', hash: false }
                until: gate.healthy
                stable: 2s
                every: 200ms
                timeout: 10m

          - if: inputs.certificates != ""
            uses: etcd.certificates.put
            with:
              {
                cluster: '${{ inputs.cluster }}',
                host: '${{ member.host }}',
                settings: '${{ member.trust }}',
              }
            undo:
              - uses: etcd.certificates.restore
                with:
                  {
                    cluster: '${{ inputs.cluster }}',
                    host: '${{ member.host }}',
                    settings: '${{ member.trust }}',
                  }

          - name: '${{ member.name }}: give it certificates'
            uses: etcd.config.set
            with:
              {
                cluster: '${{ inputs.cluster }}',
                host: '${{ member.host }}',
                settings: '${{ member.trust }}',
              }
            undo:
              - uses: etcd.config.restore
                with: { cluster: '${{ inputs.cluster }}', host: '${{ member.host }}' }

          - uses: service.start
            with: { cluster: '${{ inputs.cluster }}', host: '${{ member.host }}' }
            undo:
              - uses: service.stop
                with: { cluster: '${{ inputs.cluster }}', host: '${{ member.host }}' }

          - name: '${{ member.name }} is healthy again, and stays so'
            gate: etcd.inspect
            with: { cluster: '${{ inputs.cluster }}', maxLag: '${{ inputs.maxLag }}', hash: false }
            until: gate.healthy && gate.byName[member.name].id == member.id
            stable: ${{ inputs.soak }}
            every: 200ms
            timeout: 10m

  - id: peers
    name: every member changes over to TLS with its peers
    if: steps.plan.peers
    steps:
      - id: peersMembers
        forEach: steps.plan.order
        as: member
        steps:
          - id: peersWell
            name: all members are healthy just before the stop
            gate: etcd.inspect
            with: { cluster: '${{ inputs.cluster }}', maxLag: '${{ inputs.maxLag }}', hash: false }
            until: gate.healthy && gate.alarms.size() == 0 && gate.learners == 0
            every: 200ms
            timeout: 30s

          # The leadership can move by itself, so the run looks for the leader again before each member.
          - id: peersNow
            name: find the leader
            uses: etcd.inspect
            with: { cluster: '${{ inputs.cluster }}', hash: false }

          - if: steps.peersNow.leader == member.name
            uses: etcd.leader.move
            with: { cluster: '${{ inputs.cluster }}', from: '${{ member.name }}' }

          - name: '${{ member.name }}: stop etcd on ${{ member.host }}'
            uses: service.stop
            with: { cluster: '${{ inputs.cluster }}', host: '${{ member.host }}' }
            undo:
              - uses: service.start
                with: { cluster: '${{ inputs.cluster }}', host: '${{ member.host }}' }
              - name: '${{ member.name }} is healthy as it was'
                gate: etcd.inspect
                with: { cluster: '${{ inputs.cluster }}', maxLag: '${{ inputs.maxLag }}', hash: false }
                until: gate.healthy
                stable: 2s
                every: 200ms
                timeout: 10m

          - name: '${{ member.name }}: tell the cluster that it speaks TLS with its peers'
            uses: etcd.member.update
            with:
              {
                cluster: '${{ inputs.cluster }}',
                member: '${{ member.name }}',
                host: '${{ member.host }}',
                scheme: https,
              }
            undo:
              - uses: etcd.member.update
                with:
                  {
                    cluster: '${{ inputs.cluster }}',
                    member: '${{ member.name }}',
                    host: '${{ member.host }}',
                    scheme: http,
                  }

          - name: '${{ member.name }}: have its peers speak TLS'
            uses: etcd.config.set
            with:
              {
                cluster: '${{ inputs.cluster }}',
                host: '${{ member.host }}',
                settings: '${{ member.peers }}',
              }
            undo:
              - uses: etcd.config.set
                with:
                  {
                    cluster: '${{ inputs.cluster }}',
                    host: '${{ member.host }}',
                    settings: '${{ member.peersBack }}',
                  }

          - uses: service.start
            with: { cluster: '${{ inputs.cluster }}', host: '${{ member.host }}' }
            undo:
              - uses: service.stop
                with: { cluster: '${{ inputs.cluster }}', host: '${{ member.host }}' }

          - name: '${{ member.name }} is healthy again, and stays so'
            gate: etcd.inspect
            with: { cluster: '${{ inputs.cluster }}', maxLag: '${{ inputs.maxLag }}', hash: false }
            until: gate.healthy && gate.byName[member.name].id == member.id
            stable: ${{ inputs.soak }}
            every: 200ms
            timeout: 10m

  - id: record
    name: 'inventory: ${{ inputs.cluster }} speaks TLS'
    uses: inventory.scheme
    with: { cluster: '${{ inputs.cluster }}', scheme: https }
    undo:
      - uses: inventory.scheme
        with: { cluster: '${{ inputs.cluster }}', scheme: http }

  - name: all members are as the inventory says
    gate: etcd.inspect
    with: { cluster: '${{ inputs.cluster }}', maxLag: '${{ inputs.maxLag }}' }
    until: gate.healthy && (gate.agree || gate.skew > 0 && !gate.comparable) && gate.problems.size() == 0
    every: 500ms
    timeout: 2m

  # The known clients get the new URLs before the members refuse plain connections.
  - call: etcd-after-change
    with: { cluster: '${{ inputs.cluster }}' }

  - id: clients
    name: clients can speak TLS only
    if: steps.plan.clients
    steps:
      - id: clientsMembers
        forEach: steps.plan.order
        as: member
        steps:
          - id: clientsWell
            name: all members are healthy just before the stop
            gate: etcd.inspect
            with: { cluster: '${{ inputs.cluster }}', maxLag: '${{ inputs.maxLag }}', hash: false }
            until: gate.healthy && gate.alarms.size() == 0 && gate.learners == 0
            every: 200ms
            timeout: 30s

          # The leadership can move by itself, so the run looks for the leader again before each member.
          - id: clientsNow
            name: find the leader
            uses: etcd.inspect
            with: { cluster: '${{ inputs.cluster }}', hash: false }

          - if: steps.clientsNow.leader == member.name
            uses: etcd.leader.move
            with: { cluster: '${{ inputs.cluster }}', from: '${{ member.name }}' }

          - name: '${{ member.name }}: stop etcd on ${{ member.host }}'
            uses: service.stop
            with: { cluster: '${{ inputs.cluster }}', host: '${{ member.host }}' }
            undo:
              - uses: service.start
                with: { cluster: '${{ inputs.cluster }}', host: '${{ member.host }}' }
              - name: '${{ member.name }} is healthy as it was'
                gate: etcd.inspect
                with: { cluster: '${{ inputs.cluster }}', maxLag: '${{ inputs.maxLag }}', hash: false }
                until: gate.healthy
                stable: 2s
                every: 200ms
                timeout: 10m

          - name: '${{ member.name }}: let clients speak TLS only'
            uses: etcd.config.set
            with:
              {
                cluster: '${{ inputs.cluster }}',
                host: '${{ member.host }}',
                settings: '${{ member.clients }}',
              }
            undo:
              - uses: etcd.config.set
                with:
                  {
                    cluster: '${{ inputs.cluster }}',
                    host: '${{ member.host }}',
                    settings: '${{ member.clientsBack }}',
                  }

          - uses: service.start
            with: { cluster: '${{ inputs.cluster }}', host: '${{ member.host }}' }
            undo:
              - uses: service.stop
                with: { cluster: '${{ inputs.cluster }}', host: '${{ member.host }}' }

          - name: '${{ member.name }} is healthy again, and stays so'
            gate: etcd.inspect
            with: { cluster: '${{ inputs.cluster }}', maxLag: '${{ inputs.maxLag }}', hash: false }
            until: gate.healthy && gate.byName[member.name].id == member.id
            stable: ${{ inputs.soak }}
            every: 200ms
            timeout: 10m

  - name: all members hold the same data
    gate: etcd.inspect
    with: { cluster: '${{ inputs.cluster }}', maxLag: '${{ inputs.maxLag }}' }
    until: gate.healthy && (gate.agree || gate.skew > 0 && !gate.comparable) && gate.learners == 0 && gate.problems.size() == 0
    every: 500ms
    timeout: 2m

outputs:
  members: '${{ steps.plan.order.map(m, m.name) }}'
  plainClients: '${{ inputs.plainClients }}'
  warnings: '${{ steps.plan.warnings }}'
