# yaml-language-server: $schema=../docs/runbook.schema.json
runbook: 1
name: etcd-bootstrap
title: Make a new cluster on bare hosts
description: |
  The inventory says what the cluster is to be: its members, the hosts they run on, how etcd is run there. The
  hosts are looked at first, spares too: a new cluster is made only where none is. Then each gets what it lacks
  (programs, user, data directory, certificates, unit, configuration, firewall), and all members are started
  at once. Nothing that lies on a host is thrown away, and a cluster that was written to is not taken back.

inputs:
  cluster:
    type: cluster
    description: The cluster to make, as the inventory describes it
  version:
    type: string
    default: ''
    pattern: '(\d+\.\d+\.\d+)?'
    description: The version to bring to the hosts; left out, the one that lies there
  discovery:
    type: enum
    values: [static, dns, service]
    default: static
    description: How the members find each other; by a list, by SRV records, by another etcd
  domain:
    type: string
    default: ''
    description: With dns, the domain that has the SRV records
  srvName:
    type: string
    default: ''
    description: With dns, the suffix of the records' service name, if they have one
  registry:
    type: string
    default: ''
    description: With service, the cluster of the inventory that tells the members of each other
  certificates:
    type: string
    default: /etc/etcd/pki
    description: The directory with ca.crt, server.crt, server.key, peer.crt and peer.key on every host
  certificatesFrom:
    type: string
    default: ''
    description: A directory of the worker's machine to bring them from, with a directory a host in it
  user:
    type: string
    default: ''
    description: Whom etcd runs as; left out, whom the unit says, else etcd
  settings:
    type: list
    default: []
    description: More settings of etcd, each as flag=value
  stable:
    type: duration
    default: 10s
    description: How long the new cluster must be healthy before it is called made

cluster: ${{ inputs.cluster }}

steps:
  # Look first. What is wrong here ends the run at once: nothing was changed.
  - id: plan
    uses: etcd.bootstrap.check
    with:
      cluster: '${{ inputs.cluster }}'
      version: '${{ inputs.version }}'
      discovery: '${{ inputs.discovery }}'
      domain: '${{ inputs.domain }}'
      srvName: '${{ inputs.srvName }}'
      registry: '${{ inputs.registry }}'
      pki: '${{ inputs.certificates }}'
      pkiFrom: '${{ inputs.certificatesFrom }}'
      settings: '${{ inputs.settings }}'
    onFailure: fail

  - name: a new cluster can be made
    onFailure: fail
    assert:
      - that: steps.plan.problems.size() == 0
        else: "${{ inputs.cluster }} cannot be made: ${{ steps.plan.problems.join(' ') }}"

  - id: records
    name: DNS describes the cluster
    if: inputs.discovery == "dns"
    onFailure: fail
    steps:
      - id: dns
        uses: etcd.bootstrap.dns
        with:
          cluster: '${{ inputs.cluster }}'
          domain: '${{ inputs.domain }}'
          srvName: '${{ inputs.srvName }}'
        onFailure: fail
      - name: the records name exactly the members
        onFailure: fail
        assert:
          - that: steps.dns.problems.size() == 0
            else: "${{ inputs.domain }} does not describe ${{ inputs.cluster }}: ${{ steps.dns.problems.join(' ') }}"

  - id: programs
    if: inputs.version != ""
    uses: etcd.binary.stage
    with:
      cluster: '${{ inputs.cluster }}'
      version: '${{ inputs.version }}'
      hosts: '${{ steps.plan.hosts }}'
    timeout: 1h

  - id: hosts
    uses: etcd.bootstrap.prepare
    with:
      cluster: '${{ inputs.cluster }}'
      version: '${{ inputs.version }}'
      user: '${{ inputs.user }}'
      pki: '${{ inputs.certificates }}'
      pkiFrom: '${{ inputs.certificatesFrom }}'

  - id: versions
    name: every host's binDir is that version's
    if: inputs.version != ""
    forEach: steps.plan.hosts
    as: host
    steps:
      - uses: etcd.binary.switch
        with: { cluster: '${{ inputs.cluster }}', host: '${{ host }}', version: '${{ inputs.version }}' }
        undo:
          - uses: etcd.binary.restore
            with: { cluster: '${{ inputs.cluster }}', host: '${{ host }}' }

  - id: units
    uses: etcd.bootstrap.unit
    with: { cluster: '${{ inputs.cluster }}', users: '${{ steps.hosts.users }}' }
    undo:
      - uses: etcd.bootstrap.unit.remove
        with: { cluster: '${{ inputs.cluster }}' }

  - id: configurations
    name: every member has its configuration
    forEach: steps.plan.members
    as: one
    steps:
      - name: '${{ one.member }}: write the configuration on ${{ one.host }}'
        uses: etcd.config.write
        with:
          cluster: '${{ inputs.cluster }}'
          member: '${{ one.member }}'
          host: '${{ one.host }}'
          initialCluster: '${{ inputs.discovery == "static" ? steps.plan.initialCluster : "" }}'
          state: new
          token: '${{ steps.plan.token }}'
          settings: '${{ one.first }}'
        undo:
          - uses: etcd.config.restore
            with: { cluster: '${{ inputs.cluster }}', host: '${{ one.host }}' }

  - id: firewall
    uses: firewall.ports
    with: { cluster: '${{ inputs.cluster }}', planned: true }

  # With the firewall in place, and the programs there to listen with.
  - id: network
    uses: etcd.bootstrap.network
    with: { cluster: '${{ inputs.cluster }}' }

  - name: every host reaches every other
    assert:
      - that: steps.network.problems.size() == 0
        else: "the members could not talk to each other: ${{ steps.network.problems.join(' ') }}"

  - id: registered
    if: inputs.discovery == "service"
    uses: etcd.bootstrap.register
    with:
      registry: '${{ inputs.registry }}'
      cluster: '${{ inputs.cluster }}'
      token: '${{ steps.plan.token }}'

  - id: allowed
    name: etcd may be started, and is after a reboot
    forEach: steps.plan.hosts
    as: host
    steps:
      - uses: service.enable
        with: { cluster: '${{ inputs.cluster }}', host: '${{ host }}' }

  # The members of a new cluster come up only together.
  - id: start
    uses: etcd.bootstrap.start
    with: { cluster: '${{ inputs.cluster }}' }
    undo:
      - uses: etcd.bootstrap.stop
        with: { cluster: '${{ inputs.cluster }}' }

  - id: healthy
    name: '${{ inputs.cluster }} is healthy, and stays so'
    gate: etcd.inspect
    with: { cluster: '${{ inputs.cluster }}' }
    until: >-
      gate.healthy && gate.problems.size() == 0 && gate.learners == 0 && gate.alarms.size() == 0 &&
      gate.voters == steps.plan.members.size()
    stable: ${{ inputs.stable }}
    every: 500ms
    timeout: 5m

  - name: all members hold the same data
    gate: etcd.inspect
    with: { cluster: '${{ inputs.cluster }}' }
    until: gate.agree && gate.comparable
    every: 500ms
    timeout: 2m

  # Who finds data does not ask how a cluster is formed; whoever reads the file next, or loses the data, would.
  - id: settled
    name: the configurations say that the cluster exists
    forEach: steps.plan.members
    as: one
    steps:
      - name: '${{ one.member }}: note on ${{ one.host }} that the cluster exists'
        uses: etcd.config.write
        with:
          cluster: '${{ inputs.cluster }}'
          member: '${{ one.member }}'
          host: '${{ one.host }}'
          initialCluster: '${{ steps.plan.initialCluster }}'
          state: existing
          token: '${{ steps.plan.token }}'
          settings: '${{ one.later }}'

  - id: told
    name: tell all that depends on the membership
    call: etcd-after-change
    with: { cluster: '${{ inputs.cluster }}' }

  - id: after
    uses: etcd.inspect
    with: { cluster: '${{ inputs.cluster }}' }

outputs:
  clusterId: '${{ steps.after.clusterId }}'
  leader: '${{ steps.after.leader }}'
  voters: '${{ steps.after.voters }}'
  version: '${{ steps.after.version }}'
  agree: '${{ steps.after.agree }}'
  token: '${{ steps.plan.token }}'
  initialCluster: '${{ steps.plan.initialCluster }}'
