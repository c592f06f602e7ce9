# yaml-language-server: $schema=../docs/runbook.schema.json
runbook: 1
name: etcd-bootstrap
title: Make a new cluster on bare hosts
description: |
  The inventory describes the new cluster: its members, their hosts, and how etcd runs there. The run first
  checks all hosts, spares included, and ends if one already runs etcd or has data. Then it installs on each
  host what is missing: programs, user, data directory, certificates, unit, configuration and firewall rules.
  All members start at once. The run never deletes existing data. Once clients have written to the new
  cluster, it cannot be rolled back.

inputs:
  cluster:
    type: cluster
    description: The cluster to make, as the inventory describes it
  version:
    type: string
    default: ''
    pattern: '(\d+\.\d+\.\d+)?'
    description: 'The etcd version to install. Default: the version that is already on the hosts'
  discovery:
    type: enum
    values: [static, dns, service]
    default: static
    description: 'How the members find each other: static uses a list, dns uses SRV records, service uses another etcd'
  domain:
    type: string
    default: ''
    description: 'For dns: the domain with the SRV records'
  srvName:
    type: string
    default: ''
    description: 'For dns: the suffix of the service name in the records, if there is one'
  registry:
    type: string
    default: ''
    description: 'For service: the cluster in the inventory that serves as the discovery service'
  certificates:
    type: string
    default: /etc/etcd/pki
    description: Directory on every host with ca.crt, server.crt, server.key, peer.crt and peer.key
  certificatesFrom:
    type: string
    default: ''
    description: Directory on the worker's machine to copy the certificates from, with one subdirectory for each host
  user:
    type: string
    default: ''
    description: 'The user that runs etcd. Default: the user in the unit, or else etcd'
  settings:
    type: list
    default: []
    description: More settings for etcd, each as flag=value
  stable:
    type: duration
    default: 10s
    description: How long the new cluster must stay healthy before the run goes on

cluster: ${{ inputs.cluster }}

steps:
  # A problem found here ends the run, because nothing was changed yet.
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
        else: "${{ inputs.cluster }} cannot be created: ${{ steps.plan.problems.join(' ') }}"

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
            else: "The DNS records of ${{ inputs.domain }} do not match ${{ inputs.cluster }}: ${{ steps.dns.problems.join(' ') }}"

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
    maxParallel: 10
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
    maxParallel: 10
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

  # The check needs the new firewall rules and the installed programs.
  - id: network
    uses: etcd.bootstrap.network
    with: { cluster: '${{ inputs.cluster }}' }

  - name: every host reaches every other
    assert:
      - that: steps.network.problems.size() == 0
        else: "The members cannot reach each other: ${{ steps.network.problems.join(' ') }}"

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
    maxParallel: 10
    steps:
      - uses: service.enable
        with: { cluster: '${{ inputs.cluster }}', host: '${{ host }}' }

  # The members start together, because a new cluster needs a quorum to come up.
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

  # etcd ignores these settings while it has data. With the first ones, a member that loses its data would try
  # to form a new cluster.
  - id: settled
    name: the configurations say that the cluster exists
    forEach: steps.plan.members
    as: one
    maxParallel: 10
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
    name: update everything that depends on the membership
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
