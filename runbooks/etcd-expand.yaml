# yaml-language-server: $schema=../docs/runbook.schema.json
runbook: 1
name: etcd-expand
title: Grow a cluster, one member at a time
situation: More members, or fewer
description: |
  The run grows a cluster from one member to three, five or seven. Each new member joins as a learner. The run adds the
  next one once the new member votes and all members are healthy. An even number of voters tolerates no more failures
  than the odd number below it, so the run ends with an odd number unless you set `even`. A single member may be known
  to the cluster only as localhost. The run then gives it its real address first. If the member does not listen on that
  address, it needs a restart, and the run asks for approval.
inputs:
  cluster: { type: cluster, description: The cluster to grow }
  hosts: { type: list, pick: host, min: 1, description: "The hosts for the new members, from the cluster's spares" }
  names: { type: list, default: [], description: 'Their names, in that order. Default: the existing names, continued' }
  even: { type: boolean, default: false, description: Let the cluster end with an even number of voters }
  ask: { type: boolean, default: true, description: Show the plan and wait for a person to approve it }
  stable: { type: duration, default: 5s, description: How long the cluster must stay healthy after each new member }
  maxLag: { type: integer, default: 100, min: 1, description: How many log entries a promoted learner may lag }
  patience: { type: duration, default: 2m, min: 1s, description: How long a learner may take to start or may stall }
with:
  member: ${{ vars.first.name }}
  host: ${{ vars.first.host }}

checks:
  - id: before
    uses: etcd.inspect
    allowProblems: true
  - id: plan
    uses: etcd.member.plan
    with:
      change: expand
      hosts: ${{ inputs.hosts }}
      names: ${{ inputs.names }}
      even: ${{ inputs.even }}
    else: ${{ inputs.cluster }} cannot grow
  - assert:
      - that: steps.before.agree || !steps.before.comparable
        else: >-
          The members of ${{ inputs.cluster }} hold different data. Find out which data is right first (etcd-inspect).
  - set:
      first: ${{ steps.before.members.filter(m, m.healthy)[0] }}
      unreachable: >-
        ${{ steps.before.voters == 1 && steps.before.members.exists(m, m.healthy &&
        (m.peerHost != m.host || m.peerUrls.size() == 1 && m.peerUrls[0].contains('//localhost:'))) }}
  - if: vars.unreachable
    uses: service.status # The run ends here if a kubelet runs etcd and the inventory names another service manager.
  # The run checks all hosts before it adds the first member. If the only member still needs its real address, the
  # connections to it are checked later, when each member is added.
  - forEach: steps.plan.steps
    as: turn
    steps:
      - call: etcd.can-join
        with:
          host: ${{ turn.host }}
          model: ${{ vars.first.name }}
          without: ${{ steps.before.members.map(m, !m.healthy || vars.unreachable, m.host) }}

steps:
  - id: consent
    approve:
      inAdvance: '!inputs.ask'
      covers: { harm: disruption }
      brief: |
        Proposed: grow ${{ inputs.cluster }} from ${{ steps.before.voters }} to ${{ steps.plan.voters }} voters.
        No data is lost. etcd-shrink removes members again.
      message: |
        Grow ${{ inputs.cluster }} from ${{ steps.before.voters }} to ${{ steps.plan.voters }} voters?

        ${{ steps.plan.text }}
  - id: address
    name: give ${{ vars.first.name }} its real address
    if: vars.unreachable
    steps:
      - uses: etcd.backup
        with: { onSpare: true }
      - uses: etcd.member.update
      - uses: etcd.config.write
        with:
          from: ${{ vars.first.host }}
      - id: listens
        uses: service.status
      - id: restart
        if: steps.listens.peerPort != "open"
        steps:
          - approve:
              covers: { harm: outage }
              message: >-
                ${{ vars.first.name }}, the only member of ${{ inputs.cluster }}, does not listen on its real peer
                address. Restart it? The cluster is down until it is back.
          - uses: service.stop
            with: { alone: true }
            undo: service.start
          - uses: service.start
      - name: ${{ vars.first.name }} serves under its real address
        gate: etcd.inspect
        with: { hash: false }
        # A learner that an interrupted run has added is started later.
        until: >-
          gate.byName[vars.first.name].healthy &&
          gate.findings.all(f, gate.members.exists(m, m.name == f.member && !m.started))
        every: 200ms
        timeout: 2m

  - phase: Add the members
  - id: grow
    forEach: steps.plan.steps
    as: turn
    steps:
      - name: ${{ turn.text }}
        call: etcd-add-member
        with:
          name: ${{ turn.name }}
          to: ${{ turn.host }}
          stable: ${{ inputs.stable }}
          maxLag: ${{ inputs.maxLag }}
          patience: ${{ inputs.patience }}
  - id: after
    uses: etcd.inspect

outputs:
  plan: ${{ steps.plan.text }}
  members: ${{ steps.after.members.map(m, m.name) }}
  voters: ${{ steps.after.voters }}
  margin: ${{ steps.after.margin }}
  agree: ${{ steps.after.agree }}
  revision: ${{ steps.after.revision }}
