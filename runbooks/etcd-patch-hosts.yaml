# yaml-language-server: $schema=../docs/runbook.schema.json
runbook: 1
name: etcd-patch-hosts
title: Run a command on every host and reboot it, one at a time, the leader last
situation: Routine work on the hosts
description: |
  Use this for updates of the operating system. The spares go first, then the followers, then the leader, which hands
  over its leadership. Before each command and each reboot, the guard checks that the cluster keeps its quorum without
  that host. The command runs as root and stops at its first error; the run then waits for a decision, and does not
  reboot the host. Before a reboot, a throw-away etcd checks that the member will start again. The next host follows
  once the member has caught up and stayed healthy. A command cannot be rolled back. To change the version of etcd, use
  etcd-rolling-upgrade.
inputs:
  cluster: { type: cluster, description: The cluster whose hosts to patch }
  command:
    type: string
    default: ''
    max: 2000
    description: 'A script for sh, such as "apt-get update; apt-get -y dist-upgrade". Default: only reboot'
  reboot: { type: boolean, default: true, description: Reboot each host after the command }
  spares: { type: boolean, default: true, description: Include the spares }
  patience: { type: duration, default: 30m, min: 10s, description: 'How long the command, or a reboot, may take' }
  soak: { type: duration, default: 30s, description: How long a member must stay healthy before the next one's turn }
  maxLag: { type: integer, default: 100, min: 1, description: How many log entries a healthy member may be behind }
  ask: { type: boolean, default: true, description: Show the command and wait for an approval }
with:
  member: ${{ member.name }}
  host: ${{ member.host }}
  maxLag: ${{ inputs.maxLag }}

checks:
  - id: before
    call: etcd.can-stop
  - name: there is something to do
    assert:
      - that: inputs.command.trim() != "" || inputs.reboot
        else: Give a command, or leave reboot set to true.

steps:
  - id: consent
    name: patch the hosts
    approve:
      inAdvance: '!inputs.ask'
      covers: { harm: disruption }
      message: |
        Proposed for each host of ${{ inputs.cluster }}, one at a time: ${{ inputs.command == "" ? "reboot it." : (inputs.reboot ? "run this as root, then reboot." : "run this as root.") }}
        ${{ inputs.command }}
        This cannot be undone.
  - if: steps.before.voters == 1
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
          - call: etcd.hand-over # An update of a package may restart etcd or its container runtime.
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
          - name: '${{ member.name }}: see that etcd starts with what is on ${{ member.host }}'
            uses: etcd.settings.try
          - id: ready
            call: etcd.hand-over
            with: { patience: 5m }
          - id: reboot
            uses: host.reboot
            with:
              alone: ${{ steps.before.voters == 1 }}
            timeout: ${{ inputs.patience }}
          - name: '${{ member.name }}: start etcd unless the boot has'
            uses: service.start
      - call: etcd.healthy-again
        with:
          id: ${{ member.id }}
          clusterId: ${{ steps.before.clusterId }}
          soak: ${{ inputs.soak }}
  - id: after
    call: etcd.same-data

outputs:
  hosts: >-
    ${{ (inputs.spares ? inventory.clusters[inputs.cluster].spares : []) +
    steps.before.members.sortedBy(m, m.name).sortedBy(m, m.isLeader).map(m, m.host) }}
  leader: ${{ steps.after.leader }}
  version: ${{ steps.after.version }}
