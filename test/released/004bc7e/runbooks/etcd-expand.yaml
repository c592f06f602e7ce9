# yaml-language-server: $schema=../docs/runbook.schema.json
runbook: 1
name: etcd-expand
title: Grow a cluster, one member at a time
description: |
  From one member to three, five or seven. Each new one joins as a learner, and the next one's turn comes when it
  votes and all are healthy: an even size tolerates no more than the odd one below it, so it is passed at once.
  A single member that only knows itself by localhost gets its real address first; where it does not even listen
  there, it has to be restarted, which is asked for.

inputs:
  cluster:
    type: cluster
    description: The cluster to grow
  hosts:
    type: list
    min: 1
    description: The hosts to add, spares of the cluster
  names:
    type: list
    default: []
    description: Names of the new members, in the same order; chosen when left out, as the others are called
  even:
    type: boolean
    default: false
    description: Let the cluster end with an even number of voters
  ask:
    type: boolean
    default: true
    description: Show the plan and wait for a person to approve it
  stable:
    type: duration
    default: 5s
    description: How long the cluster must stay healthy after each of them
  maxLag:
    type: integer
    default: 100
    min: 1
    description: How many entries a new member may be behind when it is promoted
  patience:
    type: duration
    default: 2m
    min: 1s
    description: How long a new member may take to start, and how long it may make no headway while it catches up

cluster: ${{ inputs.cluster }}

steps:
  - id: before
    name: look at every member
    uses: etcd.inspect
    with: { cluster: '${{ inputs.cluster }}' }
    onFailure: fail

  - id: plan
    name: work out names and margins
    uses: etcd.member.plan
    with:
      cluster: '${{ inputs.cluster }}'
      change: expand
      hosts: '${{ inputs.hosts }}'
      names: '${{ inputs.names }}'
      even: '${{ inputs.even }}'
    onFailure: fail

  - name: the cluster can grow like this
    onFailure: fail
    assert:
      - that: steps.plan.problems.size() == 0
        else: "${{ inputs.cluster }} cannot grow like this: ${{ steps.plan.problems.join(' ') }}"
      - that: steps.before.agree || !steps.before.comparable
        else: 'the members of ${{ inputs.cluster }} hold different data: find out first who is right.'

  - name: see how the first member is known to others
    set:
      first: '${{ steps.before.members[0].name }}'
      firstHost: '${{ steps.before.members[0].host }}'
      unreachable: '${{ steps.before.voters == 1 && steps.before.members[0].peerHost != steps.before.members[0].host }}'

  # All of them before the first is added. A first member with another address is looked at once it has the right one.
  - if: '!vars.unreachable'
    steps:
      - forEach: steps.plan.steps
        as: turn
        steps:
          - id: check
            name: '${{ turn.host }}: check that a member can run there'
            uses: etcd.destination.check
            with:
              {
                cluster: '${{ inputs.cluster }}',
                member: '${{ vars.first }}',
                host: '${{ turn.host }}',
                joining: true,
              }
            onFailure: fail
          - name: '${{ turn.host }} can take a member'
            onFailure: fail
            assert:
              - that: steps.check.problems.size() == 0
                else: "no member can join on ${{ turn.host }}: ${{ steps.check.problems.join(' ') }}"

  - id: consent
    if: inputs.ask
    approve:
      message: |
        Grow ${{ inputs.cluster }} from ${{ steps.before.voters }} to ${{ steps.plan.voters }} voters?

        ${{ steps.plan.text }}

  - id: address
    if: vars.unreachable
    steps:
      - name: take a verified snapshot
        uses: etcd.backup
        with: { cluster: '${{ inputs.cluster }}' }
      - name: '${{ vars.first }}: tell the cluster its real address'
        uses: etcd.member.update
        with: { cluster: '${{ inputs.cluster }}', member: '${{ vars.first }}', host: '${{ vars.firstHost }}' }
      - name: '${{ vars.firstHost }}: write the real address into the configuration'
        uses: etcd.config.write
        with:
          cluster: '${{ inputs.cluster }}'
          member: '${{ vars.first }}'
          from: '${{ vars.firstHost }}'
          host: '${{ vars.firstHost }}'
      - id: listens
        name: '${{ vars.firstHost }}: see whether it listens there'
        uses: service.status
        with: { cluster: '${{ inputs.cluster }}', host: '${{ vars.firstHost }}' }
      - id: restart
        if: steps.listens.peerPort != "open"
        steps:
          - approve:
              message: '${{ vars.first }} is the only member of ${{ inputs.cluster }} and does not listen on its real peer address. It has to be restarted, and the cluster is down for that moment.'
          - name: '${{ vars.first }}: stop etcd on ${{ vars.firstHost }}'
            uses: service.stop
            with: { cluster: '${{ inputs.cluster }}', host: '${{ vars.firstHost }}', alone: true }
            undo:
              - uses: service.start
                with: { cluster: '${{ inputs.cluster }}', host: '${{ vars.firstHost }}' }
          - name: '${{ vars.first }}: start etcd on ${{ vars.firstHost }}'
            uses: service.start
            with: { cluster: '${{ inputs.cluster }}', host: '${{ vars.firstHost }}' }
      - name: '${{ vars.first }} serves under its real address'
        gate: etcd.inspect
        with: { cluster: '${{ inputs.cluster }}', hash: false }
        until: gate.healthy && gate.problems.size() == 0
        every: 200ms
        timeout: 2m

  - id: grow
    forEach: steps.plan.steps
    as: turn
    steps:
      - name: '${{ turn.text }}'
        call: etcd-add-member
        with:
          cluster: '${{ inputs.cluster }}'
          name: '${{ turn.name }}'
          to: '${{ turn.host }}'
          stable: '${{ inputs.stable }}'
          maxLag: '${{ inputs.maxLag }}'
          patience: '${{ inputs.patience }}'

  - id: after
    name: look at every member once more
    uses: etcd.inspect
    with: { cluster: '${{ inputs.cluster }}' }

outputs:
  plan: '${{ steps.plan.text }}'
  members: '${{ steps.after.members.map(m, m.name) }}'
  voters: '${{ steps.after.voters }}'
  margin: '${{ steps.after.margin }}'
  agree: '${{ steps.after.agree }}'
  revision: '${{ steps.after.revision }}'
