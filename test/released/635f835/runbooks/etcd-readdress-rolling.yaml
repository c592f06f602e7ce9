# yaml-language-server: $schema=../docs/runbook.schema.json
runbook: 1
name: etcd-readdress-rolling
title: Give the hosts of a cluster new addresses, one after another
description: |
  This is the part of etcd-readdress for hosts that have their former and their new addresses. Members get
  certificates for both. Then each one restarts to listen on both addresses, and the others learn its new one.
  Clients can use either address until they know the new ones. In the end, every member restarts to listen
  only on its new address, and connects from it. Then take the former addresses from the hosts before any of
  them reboots. A cluster of one member is down while it restarts, so the run first asks for an approval.

inputs:
  cluster:
    type: cluster
    description: The cluster whose hosts get new addresses
  addresses:
    type: list
    min: 1
    description: New addresses as HOST=ADDRESS, such as h1=10.1.0.1. Other hosts keep theirs
  certificates:
    type: string
    default: ''
    description: Directory on the worker's machine with one subdirectory of new certificates for each host, if the present ones do not name both addresses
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

  # An interrupted run may have left peer URLs that differ from the inventory. This run accepts them.
  - name: the cluster can spare a member
    onFailure: fail
    assert:
      - that: steps.before.healthy && (steps.before.agree || steps.before.skew > 0 && !steps.before.comparable)
        else: "Fix the problems of ${{ inputs.cluster }} first: ${{ steps.before.problems.join(' ') }}"
      - that: steps.before.alarms.size() == 0 && steps.before.learners == 0
        else: "Fix the problems of ${{ inputs.cluster }} first: ${{ steps.before.problems.join(' ') }}"
      - that: steps.before.margin >= 1 || steps.before.voters == 1
        else: '${{ inputs.cluster }} would lose its quorum while a member is down (${{ steps.before.voters }} voters, margin ${{ steps.before.margin }}). Add members first (etcd-expand).'

  - id: plan
    uses: etcd.readdress.check
    with:
      cluster: '${{ inputs.cluster }}'
      addresses: '${{ inputs.addresses }}'
      way: rolling
      certificates: '${{ inputs.certificates }}'
    onFailure: fail

  - name: the hosts can get these addresses
    onFailure: fail
    assert:
      - that: steps.plan.problems.size() == 0
        else: "The hosts of ${{ inputs.cluster }} cannot get these addresses: ${{ steps.plan.problems.join(' ') }}"

  - id: consent
    name: '${{ inputs.cluster }} does not answer while its only member restarts'
    if: steps.before.voters == 1
    approve:
      message: |
        ${{ inputs.cluster }} has only one member. It does not answer while this member restarts, which takes some
        seconds and happens up to twice. Change its address now?

  - if: inputs.backup
    uses: etcd.backup
    with: { cluster: '${{ inputs.cluster }}' }
    onFailure: fail

  # Peers soon connect from their new addresses. The last steps close the former ones.
  - name: open the firewall for the new addresses
    uses: firewall.ports
    with: { cluster: '${{ inputs.cluster }}', also: '${{ steps.plan.members.map(m, m.address) }}' }
    undo:
      - uses: firewall.ports
        with: { cluster: '${{ inputs.cluster }}' }

  # etcd reads its certificate again for every connection, so no member restarts for this.
  - id: certificates
    name: bring certificates for both addresses
    forEach: steps.plan.members.filter(m, m.certificates != "kept")
    as: member
    steps:
      - if: member.certificates == "given"
        uses: etcd.certificates.stage
        with:
          cluster: '${{ inputs.cluster }}'
          host: '${{ member.host }}'
          directory: '${{ inputs.certificates }}'
        undo:
          - uses: etcd.certificates.restore
            with: { cluster: '${{ inputs.cluster }}', host: '${{ member.host }}' }
      - if: member.certificates == "signed"
        uses: etcd.certificates.sign
        with:
          cluster: '${{ inputs.cluster }}'
          host: '${{ member.host }}'
          address: '${{ member.address }}'
          former: '${{ member.former }}'
        undo:
          - uses: etcd.certificates.restore
            with: { cluster: '${{ inputs.cluster }}', host: '${{ member.host }}' }
      - uses: etcd.certificates.put
        with: { cluster: '${{ inputs.cluster }}', host: '${{ member.host }}' }

  - id: members
    forEach: steps.plan.members.filter(m, m.moves).sortedBy(m, steps.before.byName[m.member].isLeader)
    as: member
    steps:
      # The leadership can move by itself, so the run looks for the leader again before each member.
      - id: now
        name: all members are healthy just before the stop
        gate: etcd.inspect
        with: { cluster: '${{ inputs.cluster }}', maxLag: '${{ inputs.maxLag }}', hash: false }
        until: gate.healthy && gate.alarms.size() == 0 && gate.learners == 0
        every: 200ms
        timeout: 30s
        else: 'A member is unhealthy, so none was stopped'

      - if: steps.now.leader == member.member && steps.before.voters > 1
        uses: etcd.leader.move
        with: { cluster: '${{ inputs.cluster }}', from: '${{ member.member }}' }

      - id: stop
        name: '${{ member.member }}: stop etcd on ${{ member.host }}'
        uses: service.stop
        with:
          cluster: '${{ inputs.cluster }}'
          host: '${{ member.host }}'
          alone: '${{ steps.before.voters == 1 }}'
        undo:
          - name: '${{ member.member }}: start etcd on ${{ member.host }} as it was'
            uses: service.start
            with: { cluster: '${{ inputs.cluster }}', host: '${{ member.host }}' }
          - name: '${{ member.member }} is healthy as it was'
            gate: etcd.inspect
            with: { cluster: '${{ inputs.cluster }}', maxLag: '${{ inputs.maxLag }}', hash: false }
            until: gate.healthy
            stable: 2s
            every: 200ms
            timeout: 10m

      - id: listen
        name: '${{ member.member }}: let etcd listen on ${{ member.former }} and ${{ member.address }}'
        uses: etcd.config.set
        with: { cluster: '${{ inputs.cluster }}', host: '${{ member.host }}', settings: '${{ member.both }}' }
        undo:
          - uses: etcd.config.restore
            with: { cluster: '${{ inputs.cluster }}', host: '${{ member.host }}' }

      - id: start
        name: '${{ member.member }}: start etcd on ${{ member.host }}'
        uses: service.start
        with: { cluster: '${{ inputs.cluster }}', host: '${{ member.host }}' }
        undo:
          - uses: service.stop
            with: { cluster: '${{ inputs.cluster }}', host: '${{ member.host }}' }

      - id: back
        name: '${{ member.member }} is healthy again'
        gate: etcd.inspect
        with: { cluster: '${{ inputs.cluster }}', maxLag: '${{ inputs.maxLag }}', hash: false }
        until: gate.healthy && gate.clusterId == steps.before.clusterId
        every: 200ms
        timeout: 10m
        else: '${{ member.member }} did not become healthy with its two addresses'

      - id: peers
        name: '${{ member.member }}: tell the others its new address ${{ member.address }}'
        uses: etcd.member.update
        with:
          cluster: '${{ inputs.cluster }}'
          member: '${{ member.member }}'
          host: '${{ member.host }}'
          address: '${{ member.address }}'
        undo:
          - uses: etcd.member.update
            with:
              cluster: '${{ inputs.cluster }}'
              member: '${{ member.member }}'
              host: '${{ member.host }}'
              address: '${{ member.former }}'

      - id: record
        uses: inventory.address
        with:
          { cluster: '${{ inputs.cluster }}', host: '${{ member.host }}', address: '${{ member.address }}' }
        undo:
          - uses: inventory.address
            with:
              {
                cluster: '${{ inputs.cluster }}',
                host: '${{ member.host }}',
                address: '${{ member.former }}',
              }

      - id: reached
        name: '${{ member.member }} is healthy at ${{ member.address }}, and stays so'
        gate: etcd.inspect
        with: { cluster: '${{ inputs.cluster }}', maxLag: '${{ inputs.maxLag }}', hash: false }
        until: gate.healthy && gate.byName[member.member].peerHost == member.host
        stable: ${{ inputs.soak }}
        every: 200ms
        timeout: 5m

  # A second address in the same network is not the one that the host connects from.
  - id: sources
    forEach: steps.plan.members.filter(m, m.moves && steps.before.voters > 1)
    as: member
    steps:
      - uses: etcd.source
        with: { cluster: '${{ inputs.cluster }}', host: '${{ member.host }}', former: '${{ member.former }}' }

  - id: told
    name: update everything that depends on the membership
    call: etcd-after-change
    with: { cluster: '${{ inputs.cluster }}' }
    noReturn: 'Clients know the new addresses now. To go back, run etcd-readdress with the former ones.'

  # With the former address in its settings, etcd would not start once the host has lost it.
  - id: forget
    name: take the former addresses out of the settings
    forEach: steps.plan.members.filter(m, m.settings.size() > 0)
    as: member
    steps:
      - uses: etcd.config.set
        with:
          { cluster: '${{ inputs.cluster }}', host: '${{ member.host }}', settings: '${{ member.settings }}' }

  # Connections between members that use a former address would hang for minutes once the host has lost it.
  - id: newOnly
    name: restart every member with its new address only
    if: steps.before.voters > 1 || steps.plan.members.exists(m, m.both != m.settings)
    steps:
      - if: steps.before.voters == 1
        steps:
          - uses: service.stop
            with:
              { cluster: '${{ inputs.cluster }}', host: '${{ steps.before.members[0].host }}', alone: true }
          - uses: service.start
            with: { cluster: '${{ inputs.cluster }}', host: '${{ steps.before.members[0].host }}' }
      - if: steps.before.voters > 1
        call: etcd-rolling-restart
        with: { cluster: '${{ inputs.cluster }}', soak: '${{ inputs.soak }}', maxLag: '${{ inputs.maxLag }}' }

  - id: after
    name: all members hold the same data
    gate: etcd.inspect
    with: { cluster: '${{ inputs.cluster }}', maxLag: '${{ inputs.maxLag }}' }
    until: gate.healthy && (gate.agree || gate.skew > 0 && !gate.comparable) && gate.problems.size() == 0
    every: 500ms
    timeout: 2m

outputs:
  addresses: '${{ steps.plan.members.map(m, m.host + "=" + m.address) }}'
  leader: '${{ steps.after.leader }}'
  revision: '${{ steps.after.revision }}'
