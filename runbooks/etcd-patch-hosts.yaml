# yaml-language-server: $schema=../docs/runbook.schema.json
runbook: 1
name: etcd-patch-hosts
title: Run a command on every host and reboot it, one at a time, leader last
situation: The hosts need routine maintenance
description: |
  Use this for operating system updates. Spares are patched first, then followers, and finally the leader, which
  transfers leadership first. Before each command and each reboot, the guard checks that the cluster maintains quorum
  without that host. The command runs as root and stops at the first error. In that case, the run waits for a decision
  and does not reboot the host. Before a reboot, a throwaway etcd checks that the member will start again. The run
  continues with the next host once the member has caught up and stayed healthy. Commands cannot be rolled back.
  Before it reboots the host of a Patroni primary, the run always asks, and names the switchover. To
  change the etcd version, use etcd-rolling-upgrade.
inputs:
  cluster: { type: cluster, description: The cluster whose hosts to patch }
  command:
    type: string
    default: ''
    max: 2000
    description: >-
      A script for sh that asks no questions. This one keeps your configuration files:
      "export DEBIAN_FRONTEND=noninteractive; apt-get update; apt-get -y -o Dpkg::Options::=--force-confold dist-upgrade".
      Default: reboot only
  reboot: { type: boolean, default: true, description: Reboot each host after the command }
  spares: { type: boolean, default: true, description: Include the spares }
  patience: { type: duration, default: 30m, min: 10s, description: Timeout for the command and for each reboot }
  soak: { type: duration, default: 30s, description: How long each member must stay healthy before moving on }
  maxLag: { type: integer, default: 100, min: 1, description: 'Maximum lag of a healthy member, in log entries' }
  ask: { type: boolean, default: true, description: Show the command and wait for approval }
with:
  member: ${{ member.name }}
  host: ${{ member.host }}
  maxLag: ${{ inputs.maxLag }}

checks:
  - id: before
    call: etcd.can-stop
  - parallel:
      - name: there is something to do
        assert:
          - that: inputs.command.trim() != "" || inputs.reboot
            else: Specify a command, or leave reboot set to true.
      - id: patroni
        uses: patroni.inspect
        with: { rebooting: '${{ steps.before.members.map(m, inputs.reboot, m.host) }}' }

steps:
  - id: consent
    name: patch the hosts
    approve:
      inAdvance: '!inputs.ask'
      covers: { harm: '${{ steps.before.voters == 1 && inputs.ask ? "outage" : "disruption" }}' }
      consequences:
        - { if: steps.before.voters == 1, kind: problem, text: '${{ inputs.cluster }} has only one member.' }
        - kind: change
          text: |
            for each host of ${{ inputs.cluster }}, one at a time, ${{ inputs.command == "" ? "reboot it." : (inputs.reboot ? "run this as root, then reboot:" : "run this as root:") }}
            ${{ inputs.command }}
        - { if: steps.before.voters == 1, kind: effect, text: It will be unavailable while that member is stopped. }
        - if: steps.patroni.consequences.size() > 0
          kind: effect
          text: It asks again before it reboots the host of a PostgreSQL primary.
        - { kind: undo, text: This cannot be undone. }
  - if: steps.before.voters == 1 && !inputs.ask # An outage is never approved in advance here.
    call: etcd.ask-outage
    with: { question: 'Patch it now?' }

  - phase: Patch the spares
  - id: spares
    if: inputs.spares
    forEach: inventory.clusters[inputs.cluster].spares
    as: spare
    with:
      host: ${{ spare }}
    steps:
      - if: inputs.command != ""
        name: '${{ spare }}: run the command'
        uses: host.run.disrupt
        with:
          run: [sh, -e, -c, '${{ inputs.command }}']
        timeout: ${{ inputs.patience }}
        skippable: true
      - if: inputs.reboot
        call: etcd.ask-failover
      - if: inputs.reboot
        uses: host.reboot
        timeout: ${{ inputs.patience }}
        skippable: true

  - phase: Patch one member at a time
  - id: members
    forEach: steps.before.members.sortedBy(m, m.name).sortedBy(m, m.isLeader)
    as: member
    steps:
      - if: inputs.command != ""
        name: '${{ member.host }}: patch'
        steps:
          - call: etcd.hand-over # A package update may restart etcd or its container runtime.
          - id: command
            name: '${{ member.host }}: run the command'
            uses: host.run.disrupt
            with:
              run: [sh, -e, -c, '${{ inputs.command }}']
              alone: ${{ steps.before.voters == 1 }}
            timeout: ${{ inputs.patience }}
            noReturn: A command cannot be rolled back.
      - if: inputs.reboot
        name: '${{ member.host }}: reboot'
        steps:
          - name: '${{ member.name }}: check that etcd can start on ${{ member.host }}'
            uses: etcd.settings.try
          - call: etcd.ask-failover
          - id: ready
            call: etcd.hand-over
            with: { patience: 5m }
          - id: reboot
            uses: host.reboot
            with:
              alone: ${{ steps.before.voters == 1 }}
            timeout: ${{ inputs.patience }}
          - name: '${{ member.name }}: start etcd if not yet running'
            uses: service.start
      - call: etcd.healthy-again
        with:
          id: ${{ member.id }}
          clusterId: ${{ steps.before.clusterId }}
          soak: ${{ inputs.soak }}
  - id: after
    call: etcd.same-data
  - id: database
    call: etcd.patroni-outcome
    with: { before: '${{ steps.patroni.states }}' }

outputs:
  summary: >-
    The command has run on the hosts of ${{ inputs.cluster }}, and all members are healthy again.
  highlights: [hosts, patroni]
  hosts: >-
    ${{ (inputs.spares ? inventory.clusters[inputs.cluster].spares : []) +
    steps.before.members.sortedBy(m, m.name).sortedBy(m, m.isLeader).map(m, m.host) }}
  leader: ${{ steps.after.leader }}
  version: ${{ steps.after.version }}
  patroni: ${{ steps.database.lines }}
