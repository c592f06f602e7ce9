# yaml-language-server: $schema=../docs/runbook.schema.json
runbook: 1
name: etcd-bootstrap
title: Create a new cluster on bare hosts
situation: You need a new cluster
description: |
  The inventory describes the new cluster: its members, their hosts and how etcd runs on them. The run first checks all
  hosts, including spares, and stops if any of them is already running etcd or has data. It then installs whatever is
  missing on each host: binaries, user, data directory, certificates, systemd unit, configuration and firewall rules.
  All members start at the same time. Existing data is never deleted. The run cannot be rolled back once clients have
  written to the new cluster. The members need TLS (`etcd.scheme: https`), unless you set `acknowledgeNoTls`.
inputs:
  cluster: { type: cluster, description: 'The cluster to create, as defined in the inventory' }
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
  domain: { type: string, default: '', description: 'For dns: the domain with the SRV records' }
  srvName: { type: string, default: '', description: 'For dns: the service name suffix in the SRV records, if any' }
  registry: { type: string, default: '', description: 'For service: the inventory cluster to use for discovery' }
  certificates:
    type: string
    default: /etc/etcd/pki
    description: Directory on each host that contains ca.crt, server.crt, server.key, peer.crt and peer.key
  certificatesFrom:
    type: string
    default: ''
    description: Directory on the worker machine to copy the certificates from, with one subdirectory per host
  acknowledgeNoTls:
    type: boolean
    repeatable: false
    default: false
    description: Create the cluster without TLS, although anyone who can reach it can then read and change its data
  user: { type: string, default: '', description: "The user to run etcd as. Default: the unit's user, or etcd" }
  settings: { type: list, default: [], description: 'Additional etcd settings, each as flag=value' }
  stable: { type: duration, default: 10s, description: How long the new cluster must stay healthy }
with:
  version: ${{ inputs.version }}
  member: ${{ one.member }}
  host: ${{ host }}

checks:
  - id: plan
    uses: etcd.bootstrap.check
    with:
      version: ${{ inputs.version }}
      discovery: ${{ inputs.discovery }}
      domain: ${{ inputs.domain }}
      srvName: ${{ inputs.srvName }}
      registry: ${{ inputs.registry }}
      pki: ${{ inputs.certificates }}
      pkiFrom: ${{ inputs.certificatesFrom }}
      settings: ${{ inputs.settings }}
      acknowledgeNoTls: ${{ inputs.acknowledgeNoTls }}
    else: ${{ inputs.cluster }} cannot be created
  - id: dns
    if: inputs.discovery == "dns"
    uses: etcd.bootstrap.dns
    with:
      domain: ${{ inputs.domain }}
      srvName: ${{ inputs.srvName }}
    else: The DNS records of ${{ inputs.domain }} do not match ${{ inputs.cluster }}

steps:
  - phase: Prepare the hosts
  - id: programs
    if: inputs.version != ""
    uses: etcd.binary.stage
    with:
      hosts: ${{ steps.plan.hosts }}
    timeout: 1h
  - id: hosts
    uses: etcd.bootstrap.prepare
    with:
      version: ${{ inputs.version }}
      user: ${{ inputs.user }}
      pki: ${{ inputs.certificates }}
      pkiFrom: ${{ inputs.certificatesFrom }}
  - id: versions
    if: inputs.version != ""
    forEach: steps.plan.hosts
    as: host
    maxParallel: 10
    steps:
      - uses: etcd.binary.switch
        undo: etcd.binary.restore
  - id: units
    uses: etcd.bootstrap.unit
    with:
      users: ${{ steps.hosts.users }}
    undo: etcd.bootstrap.unit.remove
  - id: configurations
    name: for each member
    forEach: steps.plan.members
    as: one
    maxParallel: 10
    steps:
      - uses: etcd.config.write
        with:
          host: ${{ one.host }}
          initialCluster: '${{ inputs.discovery == "static" ? steps.plan.initialCluster : "" }}'
          state: new
          token: ${{ steps.plan.token }}
          settings: ${{ one.first }}
        undo: etcd.config.restore
  - id: firewall
    uses: firewall.ports
    with: { planned: true }
  - id: network # This check needs the new firewall rules and the installed binaries.
    uses: etcd.bootstrap.network
  - name: all hosts can reach each other
    assert:
      - that: steps.network.problems.size() == 0
        else: "The members cannot reach each other: ${{ steps.network.problems.join(' ') }}"

  - phase: Start the members
  - id: registered
    if: inputs.discovery == "service"
    uses: etcd.bootstrap.register
    with:
      registry: ${{ inputs.registry }}
      token: ${{ steps.plan.token }}
  - id: allowed
    name: enable etcd to start at boot
    forEach: steps.plan.hosts
    as: host
    maxParallel: 10
    steps:
      - uses: service.enable
  - id: start # Start the members together, because a new cluster needs quorum to come up.
    uses: etcd.bootstrap.start
    undo: etcd.bootstrap.stop
  - id: healthy
    name: ${{ inputs.cluster }} is healthy and stable
    gate: etcd.inspect
    until: >-
      gate.healthy && gate.problems.size() == 0 && gate.learners == 0 && gate.alarms.size() == 0 &&
      gate.voters == steps.plan.members.size()
    stable: ${{ inputs.stable }}
    every: 500ms
  - name: all members have the same data
    gate: etcd.inspect
    until: gate.agree && gate.comparable
    every: 500ms
    timeout: 2m

  - phase: Finalize the configuration
  # etcd ignores these settings while it has data. With the bootstrap settings, a member that lost its data would try to
  # form a new cluster.
  - id: settled
    name: for each member
    forEach: steps.plan.members
    as: one
    maxParallel: 10
    steps:
      - uses: etcd.config.write
        with:
          host: ${{ one.host }}
          initialCluster: ${{ steps.plan.initialCluster }}
          state: existing
          token: ${{ steps.plan.token }}
          settings: ${{ one.later }}
  - id: told
    call: etcd-after-change
  - id: after
    uses: etcd.inspect

outputs:
  summary: >-
    ${{ inputs.cluster }} is serving with etcd ${{ steps.after.version }}. It has ${{ countOf(steps.after.voters,
    "voting member") }} and tolerates ${{ countOf(steps.after.margin, "failure") }}.
  clusterId: ${{ steps.after.clusterId }}
  leader: ${{ steps.after.leader }}
  voters: ${{ steps.after.voters }}
  version: ${{ steps.after.version }}
  agree: ${{ steps.after.agree }}
  token: ${{ steps.plan.token }}
  initialCluster: ${{ steps.plan.initialCluster }}
  todo: >-
    ${{ ["Take a first backup: `quorate run etcd-backup -c " + inputs.cluster + "`"] }}
