# yaml-language-server: $schema=../docs/runbook.schema.json
runbook: 1
name: etcd-finish-join
title: Finish or undo an interrupted addition of members
situation: A run was interrupted
description: |
  An interrupted run or `kubeadm join` can leave a member that never started or is still a learner. Such a
  member keeps etcd from adding others, and most runbooks refuse to start. The run removes a member that never
  started, because it has no data. It promotes a running learner once it is in sync, or removes it with
  `drop: true`. It also adds voters to the inventory that are missing there.

inputs:
  cluster:
    type: cluster
    description: The cluster with the unfinished members
  member:
    type: string
    default: ''
    description: 'Name or ID of the member, as etcd-inspect shows it. Default: all unfinished members'
  drop:
    type: boolean
    default: false
    description: Remove learners instead of promoting them
  patience:
    type: duration
    default: 2m
    min: 1s
    description: How long a learner may make no progress before the run waits for a person

cluster: ${{ inputs.cluster }}

steps:
  - id: before
    name: look at every member
    uses: etcd.inspect
    with: { cluster: '${{ inputs.cluster }}', hash: false }
    onFailure: fail

  - name: find the members that are not finished
    set:
      meant: '${{ steps.before.members.filter(m, m.id != "" && (inputs.member == "" || inputs.member == m.name || inputs.member == m.id)) }}'

  - name: sort them by what they need
    set:
      unstarted: '${{ vars.meant.filter(m, m.name.startsWith("(not started") || m.isLearner && inputs.drop) }}'
      learners: '${{ vars.meant.filter(m, m.isLearner && !inputs.drop && !m.name.startsWith("(not started")) }}'
      unknown: '${{ vars.meant.filter(m, !m.isLearner && m.host == "" && !m.name.startsWith("(not started")) }}'

  - name: there is something to finish
    onFailure: fail
    assert:
      - that: vars.unstarted.size() + vars.learners.size() + vars.unknown.size() > 0
        else: '${{ inputs.cluster }} has no unfinished member${{ inputs.member == "" ? "" : " named " + inputs.member }}.'
      - that: vars.unknown.all(m, m.peerHost != "") && vars.learners.all(m, m.peerHost != "")
        else: "The inventory has no host with the peer URL of ${{ (vars.unknown + vars.learners).filter(m, m.peerHost == '').map(m, m.name + ' (' + m.peerUrls.join(', ') + ')').join(', ') }}. Add the host to the inventory, under hosts and under the spares of ${{ inputs.cluster }}, then run this again."

  - id: back
    forEach: vars.unstarted
    as: member
    steps:
      - name: '${{ member.name }}: take it out of the membership'
        uses: etcd.member.withdraw
        with: { cluster: '${{ inputs.cluster }}', id: '${{ member.id }}' }
      - id: host
        if: member.peerHost != ""
        steps:
          - id: left
            name: '${{ member.peerHost }}: see what is left of it'
            uses: service.status
            with: { cluster: '${{ inputs.cluster }}', host: '${{ member.peerHost }}' }
          - if: '!steps.left.stopped'
            name: '${{ member.peerHost }}: stop its etcd'
            uses: service.stop
            with: { cluster: '${{ inputs.cluster }}', host: '${{ member.peerHost }}' }
          - if: steps.left.dataDir != "absent"
            name: '${{ member.peerHost }}: set its data aside'
            uses: dir.setAside
            with: { cluster: '${{ inputs.cluster }}', host: '${{ member.peerHost }}' }
        # The cluster no longer needs this host, so a failure here does not hold up the others.
        rescue:
          - notify:
              message: '${{ member.name }} was removed, but ${{ member.peerHost }} was not cleaned up: ${{ failure.message }} Stop its etcd and move its data directory away before a new member joins there.'

  - id: promoted
    forEach: vars.learners
    as: member
    steps:
      - uses: etcd.member.promote
        with:
          cluster: '${{ inputs.cluster }}'
          member: '${{ member.name }}'
          id: '${{ member.id }}'
          patienceMs: '${{ inputs.patience }}'
        noReturn: '${{ member.name }} now votes. To remove it, use etcd-remove-member.'

  - id: noted
    forEach: vars.learners + vars.unknown
    as: member
    steps:
      - name: 'inventory: ${{ member.name }} is on ${{ member.peerHost }}'
        uses: inventory.add
        with: { cluster: '${{ inputs.cluster }}', member: '${{ member.name }}', host: '${{ member.peerHost }}' }

  - id: after
    name: look at every member once more
    uses: etcd.inspect
    with: { cluster: '${{ inputs.cluster }}', hash: false }

outputs:
  removed: '${{ vars.unstarted.map(m, m.id) }}'
  promoted: '${{ vars.learners.map(m, m.name) }}'
  noted: '${{ vars.unknown.map(m, m.name) }}'
  voters: '${{ steps.after.voters }}'
  problems: '${{ steps.after.problems }}'
