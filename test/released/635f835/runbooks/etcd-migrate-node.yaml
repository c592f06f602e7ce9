# yaml-language-server: $schema=../docs/runbook.schema.json
runbook: 1
name: etcd-migrate-node
title: Move a member to another host by copying its data directory
description: |
  The member keeps its ID, its name and its data, and gets a new address. The run copies the data directory
  once while the member runs, and updates the copy after the stop, so that the stop is short. It sets the old
  data directory aside and never deletes it. The run can be rolled back until the member has run on its new
  host. After that, the old data is stale, and the only way back is another move.

inputs:
  cluster:
    type: cluster
    description: The cluster the member belongs to
  member:
    type: member
    description: The member to move
  to:
    type: host
    description: The new host, one of the cluster's spares
  stable:
    type: duration
    default: 10s
    description: How long the moved member must stay healthy before the run goes on
  maxLag:
    type: integer
    default: 100
    min: 1
    description: How many log entries the healthy moved member may be behind the others

cluster: ${{ inputs.cluster }}

steps:
  # A problem found here ends the run, because nothing was changed yet.
  - id: before
    name: look at every member
    uses: etcd.inspect
    with: { cluster: '${{ inputs.cluster }}', maxLag: '${{ inputs.maxLag }}' }
    onFailure: fail

  - name: the cluster can spare a member
    onFailure: fail
    assert:
      - that: inputs.member in steps.before.byName
        else: '${{ inputs.cluster }} has no member named ${{ inputs.member }}.'
      - that: steps.before.problems.size() == 0
        else: "Fix the problems of ${{ inputs.cluster }} first: ${{ steps.before.problems.join(' ') }}"
      - that: steps.before.healthy && steps.before.agree
        else: 'Members of ${{ inputs.cluster }} are unhealthy or hold different data.'
      - that: steps.before.margin >= 1
        else: '${{ inputs.cluster }} would lose its quorum while ${{ inputs.member }} is down (${{ steps.before.voters }} voters, margin ${{ steps.before.margin }}). Add members first (etcd-expand).'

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

  # Another member gives the backup, so both can be done at the same time.
  - name: take a backup, and copy the data directory of ${{ inputs.member }} while it runs
    parallel:
      - id: backup
        uses: etcd.backup
        with: { cluster: '${{ inputs.cluster }}', avoid: '${{ vars.from }}' }
      # The copy of a running member may be inconsistent. It only shortens the exact copy after the stop.
      - id: warm
        name: '${{ inputs.member }}: copy the data directory while it runs'
        uses: dir.copy
        with:
          { cluster: '${{ inputs.cluster }}', from: '${{ vars.from }}', to: '${{ inputs.to }}', exact: false }
        timeout: 4h

  # The run looks for the leader only now, because the leadership may have moved during the copy.
  - id: now
    name: all members are healthy just before the stop
    gate: etcd.inspect
    with: { cluster: '${{ inputs.cluster }}', maxLag: '${{ inputs.maxLag }}' }
    until: gate.healthy && gate.alarms.size() == 0 && gate.learners == 0 && gate.maxLag <= inputs.maxLag
    every: 200ms
    timeout: 1m

  # A leader hands over before it is stopped, so that clients do not wait for an election.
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

  # From here to the start, the member is down. Steps that do not need each other run at the same time.
  - name: '${{ inputs.member }}: complete its data on ${{ inputs.to }}, and tell the others its new address'
    parallel:
      - id: copy
        name: '${{ inputs.member }}: make the copy on ${{ inputs.to }} exact'
        uses: dir.copy
        with:
          { cluster: '${{ inputs.cluster }}', from: '${{ vars.from }}', to: '${{ inputs.to }}', exact: true }
        timeout: 4h
      - name: '${{ inputs.member }}: leave ${{ vars.from }}'
        steps:
          - id: fence
            name: '${{ inputs.member }}: fence ${{ vars.from }} against a restart'
            uses: service.disable
            with: { cluster: '${{ inputs.cluster }}', host: '${{ vars.from }}' }
            undo:
              - uses: service.enable
                with: { cluster: '${{ inputs.cluster }}', host: '${{ vars.from }}' }
          - name: the others hold the quorum
            gate: etcd.inspect
            with: { cluster: '${{ inputs.cluster }}', hash: false }
            until: >-
              !gate.byName[inputs.member].reachable && gate.leader != "" &&
              gate.members.all(m, m.name == inputs.member || m.healthy)
            every: 200ms
            timeout: 1m
          - id: address
            name: '${{ inputs.member }}: tell the cluster its new peer address'
            uses: etcd.member.update
            with:
              { cluster: '${{ inputs.cluster }}', member: '${{ inputs.member }}', host: '${{ inputs.to }}' }
            undo:
              - uses: etcd.member.update
                with:
                  {
                    cluster: '${{ inputs.cluster }}',
                    member: '${{ inputs.member }}',
                    host: '${{ vars.from }}',
                  }

  - name: '${{ inputs.member }}: put the copy in place'
    parallel:
      # The old data directory gets another name, so that etcd cannot start with it.
      - id: aside
        name: '${{ vars.from }}: set the old data directory aside'
        uses: dir.setAside
        with: { cluster: '${{ inputs.cluster }}', host: '${{ vars.from }}' }
        undo:
          - uses: dir.restore
            with: { cluster: '${{ inputs.cluster }}', host: '${{ vars.from }}' }
      - id: activate
        name: '${{ inputs.to }}: put the copy in place'
        uses: dir.activate
        with: { cluster: '${{ inputs.cluster }}', host: '${{ inputs.to }}' }
        undo:
          - uses: dir.deactivate
            with: { cluster: '${{ inputs.cluster }}', host: '${{ inputs.to }}' }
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

  # The host may still be fenced from an earlier move. From now on, etcd must start here after a reboot.
  - id: allow
    name: '${{ inputs.to }}: allow etcd to start'
    uses: service.enable
    with: { cluster: '${{ inputs.cluster }}', host: '${{ inputs.to }}' }
    undo:
      - uses: service.disable
        with: { cluster: '${{ inputs.cluster }}', host: '${{ inputs.to }}' }

  # A rollback is possible only while both hosts have identical data. Once the member has written on its new
  # host, the old data is stale and must never be started.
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
            else: '${{ inputs.member }} has already written on ${{ inputs.to }}, so the data on ${{ vars.from }} is stale and must not be started. Fix the new host and retry, or move the member again.'
      - uses: service.stop
        with: { cluster: '${{ inputs.cluster }}', host: '${{ inputs.to }}' }
      - id: stillUntouched
        uses: dir.same
        with: { cluster: '${{ inputs.cluster }}', from: '${{ vars.from }}', to: '${{ inputs.to }}' }
      - assert:
          - that: steps.stillUntouched.identical
            else: '${{ inputs.member }} wrote on ${{ inputs.to }} just before it stopped, so the data on ${{ vars.from }} is stale and must not be started. Start etcd on ${{ inputs.to }} by hand, or move the member again.'

  - id: joined
    name: '${{ inputs.member }} is healthy on ${{ inputs.to }}, and stays so'
    gate: etcd.inspect
    with:
      cluster: '${{ inputs.cluster }}'
      at: '${{ {inputs.member: inputs.to} }}'
      maxLag: '${{ inputs.maxLag }}'
      hash: false
    until: >-
      gate.healthy && gate.clusterId == steps.before.clusterId &&
      gate.byName[inputs.member].id == vars.id && gate.byName[inputs.member].host == inputs.to &&
      gate.byName[inputs.member].lag <= inputs.maxLag && gate.problems.size() == 0
    stable: ${{ inputs.stable }}
    every: 200ms
    timeout: 10m
    noReturn: '${{ inputs.member }} has run on ${{ inputs.to }}, so the data on ${{ vars.from }} is stale and must never be started. To go back, move the member again.'

  # This reads the keys of every member, so the run does it once and not while it waits.
  - id: after
    name: all members hold the same data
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
    name: update everything that depends on the membership
    call: etcd-after-change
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
