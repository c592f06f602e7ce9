# yaml-language-server: $schema=../docs/runbook.schema.json
runbook: 1
name: etcd-enable-tls
title: Have a plain cluster speak TLS, one member at a time
description: |
  In three rounds of restarts, with the quorum kept all the time. In the first, every member gets its certificates:
  it can dial peers that speak TLS from then on, listens to its peers in plain as before, and takes plain and secure
  connections of clients on the same port. In the second, each member changes over to TLS with its peers. The third
  shuts plain clients out; it is done only when asked for, once no client needs them any more, by running this again.

inputs:
  cluster:
    type: cluster
    description: The cluster to change; the inventory already has its `tls`
  certificates:
    type: string
    default: ''
    description: Directory on the worker's machine with a directory a host, with ca.crt, server.crt, server.key, peer.crt, peer.key; leave out when they lie on the hosts
  files:
    type: string
    default: /etc/etcd/pki
    description: Directory on the hosts that they belong into, where the settings do not name files already
  plainClients:
    type: boolean
    default: true
    description: Whether clients may still speak in plain afterwards, until they have changed over
  backup:
    type: boolean
    default: true
    description: Take a verified backup first
  soak:
    type: duration
    default: 5s
    description: How long a member must stay healthy before the next one's turn
  maxLag:
    type: integer
    default: 100
    min: 1
    description: How many entries a member may be behind the others when it is called healthy

cluster: ${{ inputs.cluster }}

steps:
  - id: before
    name: look at every member
    uses: etcd.inspect
    with: { cluster: '${{ inputs.cluster }}', maxLag: '${{ inputs.maxLag }}' }
    onFailure: fail

  # Their URLs may differ from the inventory while a former run was broken off: that is no obstacle here.
  - name: the cluster can spare a member
    onFailure: fail
    assert:
      - that: steps.before.healthy && (steps.before.agree || steps.before.skew > 0 && !steps.before.comparable)
        else: "${{ inputs.cluster }} is not as it should be, mend that first: ${{ steps.before.problems.join(' ') }}"
      - that: steps.before.alarms.size() == 0 && steps.before.learners == 0
        else: "${{ inputs.cluster }} is not as it should be, mend that first: ${{ steps.before.problems.join(' ') }}"
      - that: steps.before.margin >= 1
        else: '${{ inputs.cluster }} would lose its quorum while a member is down (${{ steps.before.voters }} voters, margin ${{ steps.before.margin }}). Grow it to three first.'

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
        else: "${{ inputs.cluster }} cannot come to speak TLS in this way: ${{ steps.plan.problems.join(' ') }}"

  - if: inputs.backup
    uses: etcd.backup
    with: { cluster: '${{ inputs.cluster }}' }
    onFailure: fail

  # On every host before the first member is touched: what one of them does not take is found now.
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

          # Who leads is asked anew each time, and last of all: the leadership moves by itself, too.
          - id: trustNow
            name: look who leads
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

          # Who leads is asked anew each time, and last of all: the leadership moves by itself, too.
          - id: peersNow
            name: look who leads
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

  # Before plain clients are shut out.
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

          # Who leads is asked anew each time, and last of all: the leadership moves by itself, too.
          - id: clientsNow
            name: look who leads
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
