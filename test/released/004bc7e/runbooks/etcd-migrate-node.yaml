# yaml-language-server: $schema=../docs/runbook.schema.json
runbook: 1
name: etcd-migrate-node
title: Move a member to another host by copying its data directory
description: |
  The member keeps its identity: same ID, same name, same data, new address. Its data directory is copied
  once while it runs, to shorten the stop, and made exact after the stop; the old one is set aside, never
  deleted. Until the member has run on its new host the way back is open; afterwards the old data is stale
  and the way back is another move.

inputs:
  cluster:
    type: cluster
    description: The cluster the member belongs to
  member:
    type: member
    description: The member to move
  to:
    type: host
    description: The host it moves to, one of the cluster's spares
  stable:
    type: duration
    default: 10s
    description: How long the moved member must stay healthy before the run goes on
  maxLag:
    type: integer
    default: 100
    min: 1
    description: How many entries the moved member may be behind the others when it is called healthy

cluster: ${{ inputs.cluster }}

steps:
  # Look first. What is wrong here ends the run at once: nothing was changed, so there is nothing to wait for.
  - id: before
    name: look at every member
    uses: etcd.inspect
    with: { cluster: '${{ inputs.cluster }}', maxLag: '${{ inputs.maxLag }}' }
    onFailure: fail

  - name: the cluster can spare a member
    onFailure: fail
    assert:
      - that: inputs.member in steps.before.byName
        else: '${{ inputs.cluster }} has no member ${{ inputs.member }}'
      - that: steps.before.problems.size() == 0
        else: "${{ inputs.cluster }} is not as it should be, mend that first: ${{ steps.before.problems.join(' ') }}"
      - that: steps.before.healthy && steps.before.agree
        else: 'the members of ${{ inputs.cluster }} are not all healthy and of one mind.'
      - that: steps.before.margin >= 1
        else: '${{ inputs.cluster }} would lose its quorum while ${{ inputs.member }} is down (${{ steps.before.voters }} voters, margin ${{ steps.before.margin }}). Grow it to three first.'

  - name: '${{ inputs.member }}: note its host and its ID'
    set:
      from: '${{ steps.before.byName[inputs.member].host }}'
      id: '${{ steps.before.byName[inputs.member].id }}'

  - id: destination
    name: '${{ inputs.to }}: check that ${{ inputs.member }} can run there'
    uses: etcd.destination.check
    with: { cluster: '${{ inputs.cluster }}', member: '${{ inputs.member }}', host: '${{ inputs.to }}' }
    onFailure: fail

  - name: '${{ inputs.to }} can take the member'
    onFailure: fail
    assert:
      - that: steps.destination.problems.size() == 0
        else: "${{ inputs.member }} cannot move to ${{ inputs.to }}: ${{ steps.destination.problems.join(' ') }}"

  - id: backup
    uses: etcd.backup
    with: { cluster: '${{ inputs.cluster }}', avoid: '${{ vars.from }}' }

  # The copy of a running member only saves time: what it brings is never trusted.
  - id: warm
    name: '${{ inputs.member }}: copy the data directory while it runs'
    uses: dir.copy
    with: { cluster: '${{ inputs.cluster }}', from: '${{ vars.from }}', to: '${{ inputs.to }}', exact: false }
    timeout: 4h

  - name: all members are healthy just before the stop
    gate: etcd.inspect
    with: { cluster: '${{ inputs.cluster }}', maxLag: '${{ inputs.maxLag }}' }
    until: gate.healthy && gate.alarms.size() == 0 && gate.learners == 0 && gate.maxLag <= inputs.maxLag
    every: 200ms
    timeout: 1m

  # A leader hands over before it is stopped, so that clients do not wait for an election. Who leads is asked last
  # of all: the leadership moves by itself, too, and the copy may have taken hours.
  - id: now
    name: look who leads
    uses: etcd.inspect
    with: { cluster: '${{ inputs.cluster }}', hash: false }

  - id: leadership
    if: steps.now.leader == inputs.member
    steps:
      - uses: etcd.leader.move
        with: { cluster: '${{ inputs.cluster }}', from: '${{ inputs.member }}' }

  - id: stop
    name: '${{ inputs.member }}: stop etcd on ${{ vars.from }}'
    uses: service.stop
    with: { cluster: '${{ inputs.cluster }}', host: '${{ vars.from }}' }
    undo:
      - name: '${{ inputs.member }}: start etcd on ${{ vars.from }} again'
        uses: service.start
        with: { cluster: '${{ inputs.cluster }}', host: '${{ vars.from }}' }
      - name: '${{ inputs.member }} is healthy on ${{ vars.from }} again'
        gate: etcd.inspect
        with: { cluster: '${{ inputs.cluster }}' }
        until: gate.healthy && gate.byName[inputs.member].host == vars.from
        every: 200ms
        timeout: 5m

  - id: fence
    name: '${{ inputs.member }}: fence ${{ vars.from }} against a restart'
    uses: service.disable
    with: { cluster: '${{ inputs.cluster }}', host: '${{ vars.from }}' }
    undo:
      - uses: service.enable
        with: { cluster: '${{ inputs.cluster }}', host: '${{ vars.from }}' }

  - name: the others hold the quorum
    gate: etcd.inspect
    with: { cluster: '${{ inputs.cluster }}' }
    until: >-
      !gate.byName[inputs.member].reachable && gate.leader != "" &&
      gate.members.all(m, m.name == inputs.member || m.healthy)
    every: 200ms
    timeout: 1m

  - id: copy
    name: '${{ inputs.member }}: make the copy on ${{ inputs.to }} exact'
    uses: dir.copy
    with: { cluster: '${{ inputs.cluster }}', from: '${{ vars.from }}', to: '${{ inputs.to }}', exact: true }
    timeout: 4h

  # From here on the old data directory cannot be started: it no longer has its name.
  - id: aside
    name: '${{ vars.from }}: set the old data directory aside'
    uses: dir.setAside
    with: { cluster: '${{ inputs.cluster }}', host: '${{ vars.from }}' }
    undo:
      - uses: dir.restore
        with: { cluster: '${{ inputs.cluster }}', host: '${{ vars.from }}' }

  - id: activate
    name: '${{ inputs.to }}: give the copy its name'
    uses: dir.activate
    with: { cluster: '${{ inputs.cluster }}', host: '${{ inputs.to }}' }
    undo:
      - uses: dir.deactivate
        with: { cluster: '${{ inputs.cluster }}', host: '${{ inputs.to }}' }

  - id: address
    name: '${{ inputs.member }}: tell the cluster its new peer address'
    uses: etcd.member.update
    with: { cluster: '${{ inputs.cluster }}', member: '${{ inputs.member }}', host: '${{ inputs.to }}' }
    undo:
      - uses: etcd.member.update
        with: { cluster: '${{ inputs.cluster }}', member: '${{ inputs.member }}', host: '${{ vars.from }}' }

  - id: configuration
    name: '${{ inputs.to }}: write the configuration'
    uses: etcd.config.write
    with:
      cluster: '${{ inputs.cluster }}'
      member: '${{ inputs.member }}'
      from: '${{ vars.from }}'
      host: '${{ inputs.to }}'
    undo:
      - uses: etcd.config.restore
        with: { cluster: '${{ inputs.cluster }}', host: '${{ inputs.to }}' }

  # The host may have been fenced by an earlier move; from now on a reboot must bring the member up here.
  - id: allow
    name: '${{ inputs.to }}: let etcd be started'
    uses: service.enable
    with: { cluster: '${{ inputs.cluster }}', host: '${{ inputs.to }}' }
    undo:
      - uses: service.disable
        with: { cluster: '${{ inputs.cluster }}', host: '${{ inputs.to }}' }

  # Taken back only while the copy is still what the old host holds, byte for byte: once the new member has
  # written anything, the old data is stale and must never be started.
  - id: start
    name: '${{ inputs.member }}: start etcd on ${{ inputs.to }}'
    uses: service.start
    with: { cluster: '${{ inputs.cluster }}', host: '${{ inputs.to }}' }
    undo:
      - id: untouched
        uses: dir.same
        with: { cluster: '${{ inputs.cluster }}', from: '${{ vars.from }}', to: '${{ inputs.to }}' }
      - assert:
          - that: steps.untouched.identical
            else: '${{ inputs.member }} has already written on ${{ inputs.to }}: the data on ${{ vars.from }} is stale and must not be started. Mend the new host and retry, or move the member again.'
      - uses: service.stop
        with: { cluster: '${{ inputs.cluster }}', host: '${{ inputs.to }}' }
      - id: stillUntouched
        uses: dir.same
        with: { cluster: '${{ inputs.cluster }}', from: '${{ vars.from }}', to: '${{ inputs.to }}' }
      - assert:
          - that: steps.stillUntouched.identical
            else: '${{ inputs.member }} wrote on ${{ inputs.to }} just before it was stopped: the data on ${{ vars.from }} is stale and must not be started. Start etcd on ${{ inputs.to }} again by hand, or move the member once more.'

  - id: joined
    name: '${{ inputs.member }} is healthy on ${{ inputs.to }}, and stays so'
    gate: etcd.inspect
    with:
      cluster: '${{ inputs.cluster }}'
      at: '${{ {inputs.member: inputs.to} }}'
      maxLag: '${{ inputs.maxLag }}'
    until: >-
      gate.healthy && gate.clusterId == steps.before.clusterId &&
      gate.byName[inputs.member].id == vars.id && gate.byName[inputs.member].host == inputs.to &&
      gate.byName[inputs.member].lag <= inputs.maxLag && gate.problems.size() == 0
    stable: ${{ inputs.stable }}
    every: 200ms
    timeout: 10m
    noReturn: '${{ inputs.member }} has run on ${{ inputs.to }}: the data on ${{ vars.from }} is stale and must never be started. The way back is another move.'

  - name: all members hold the same data
    gate: etcd.inspect
    with: { cluster: '${{ inputs.cluster }}', at: '${{ {inputs.member: inputs.to} }}' }
    until: gate.agree && gate.comparable
    every: 500ms
    timeout: 2m

  - id: record
    name: 'inventory: ${{ inputs.member }} is on ${{ inputs.to }}'
    uses: inventory.move
    with: { cluster: '${{ inputs.cluster }}', member: '${{ inputs.member }}', host: '${{ inputs.to }}' }

  - id: told
    name: tell all that depends on the membership
    call: etcd-after-change
    with: { cluster: '${{ inputs.cluster }}' }

  - id: after
    name: look at every member once more
    uses: etcd.inspect
    with: { cluster: '${{ inputs.cluster }}' }

outputs:
  member: '${{ inputs.member }}'
  id: '${{ vars.id }}'
  from: '${{ vars.from }}'
  to: '${{ inputs.to }}'
  revision: '${{ steps.after.revision }}'
  hash: '${{ steps.after.hash }}'
  agree: '${{ steps.after.agree }}'
  setAside: '${{ steps.aside.path }}'
  backup: '${{ steps.backup.path }}'
  backupHost: '${{ steps.backup.host }}'
  bytesCopied: '${{ steps.warm.bytesSent + steps.copy.bytesSent }}'
