# yaml-language-server: $schema=../docs/runbook.schema.json
runbook: 1
name: etcd-expand
title: Grow a cluster, one member at a time
situation: You need more or fewer members
description: |
  The run grows a cluster from as little as one member to three, five or seven. Each new member joins as a learner. The
  next one is added once the previous one has been promoted and all members are healthy. An even number of voting
  members tolerates no more failures than the odd number below it, so the final size must be odd unless you set `even`.
  If a single-member cluster advertises only localhost as its peer address, the run first changes that to the real
  address. If the member is not listening on that address, it must be restarted, and the run asks for approval.
inputs:
  cluster: { type: cluster, description: The cluster to grow }
  hosts: { type: list, pick: host, min: 1, description: The spare hosts for the new members }
  names: { type: list, default: [], description: 'Member names, in the same order. Default: next in sequence' }
  even: { type: boolean, default: false, description: Allow an even final number of voting members }
  ask: { type: boolean, default: true, description: Show the plan and wait for approval }
  stable: { type: duration, default: 5s, description: How long the cluster must stay healthy after each new member }
  maxLag: { type: integer, default: 100, min: 1, description: 'Maximum learner lag at promotion, in log entries' }
  patience: { type: duration, default: 2m, min: 1s, description: Timeout for a learner to start or make progress }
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
          The members of ${{ inputs.cluster }} have different data. First determine which data is correct
          (etcd-inspect).
  - set:
      first: ${{ steps.before.members.filter(m, m.healthy)[0] }}
      unreachable: >-
        ${{ steps.before.voters == 1 && steps.before.members.exists(m, m.healthy &&
        (m.peerHost != m.host || m.peerUrls.size() == 1 && m.peerUrls[0].contains('//localhost:'))) }}
  - if: vars.unreachable
    uses: service.status # Stops the run if a kubelet manages etcd but the inventory specifies another manager.
  # Check all hosts before adding the first member. If the only member does not have its real address yet, connectivity
  # to it is checked later, as each member is added.
  - name: for each change
    forEach: steps.plan.steps
    as: turn
    steps:
      - call: etcd.can-join
        with:
          host: ${{ turn.host }}
          model: ${{ vars.first.name }}
          without: ${{ steps.before.members.map(m, !m.healthy || vars.unreachable, m.host) }}

steps:
  - id: consent
    name: approve the new members
    approve:
      inAdvance: '!inputs.ask'
      covers: { harm: disruption }
      consequences:
        - kind: change
          text: >-
            grow ${{ inputs.cluster }} from ${{ steps.before.voters }} to ${{ steps.plan.voters }} voting members, on
            ${{ steps.plan.steps.map(s, s.host).join(', ') }}.
        - { if: steps.plan.margin < 1, kind: warning, text: no failure will be tolerated afterwards. }
        - { kind: undo, text: Use etcd-shrink to undo this. }
      message: ${{ steps.plan.text }}
  - id: address
    name: set the real peer address of ${{ vars.first.name }}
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
          - name: accept an outage of ${{ inputs.cluster }}
            approve:
              covers: { harm: outage }
              consequences:
                - kind: problem
                  text: >-
                    ${{ vars.first.name }}, the only member of ${{ inputs.cluster }}, is not listening on its real peer
                    address.
                - { kind: change, text: restart it. }
                - { kind: effect, text: The cluster will be unavailable during the restart. }
          - uses: service.stop
            with: { alone: true }
            undo: service.start
          - uses: service.start
      - name: ${{ vars.first.name }} is healthy at its real address
        gate: etcd.inspect
        with: { hash: false }
        # A learner added by an interrupted run is started later.
        until: >-
          gate.byName[vars.first.name].healthy &&
          gate.findings.all(f, gate.members.exists(m, m.name == f.member && !m.started))
        every: 200ms
        timeout: 2m

  - phase: Add the members
  - id: grow
    name: for each change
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
  summary: >-
    ${{ inputs.cluster }} has the members ${{ steps.after.members.map(m, m.name).join(", ") }}. It has ${{
    countOf(steps.after.voters, "voting member") }} and tolerates ${{ countOf(steps.after.margin, "failure") }}.
  plan: ${{ steps.plan.text }}
  members: ${{ steps.after.members.map(m, m.name) }}
  voters: ${{ steps.after.voters }}
  margin: ${{ steps.after.margin }}
  agree: ${{ steps.after.agree }}
  revision: ${{ steps.after.revision }}
