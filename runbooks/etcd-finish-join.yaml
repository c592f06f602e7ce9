# yaml-language-server: $schema=../docs/runbook.schema.json
runbook: 1
name: etcd-finish-join
title: Finish or undo an interrupted addition of members
situation: A run was interrupted
description: |
  An interrupted run or `kubeadm join` can leave a member that never started or is still a learner. Such a member keeps
  etcd from adding others, and most runbooks refuse to start. The run removes a member that never started, because it
  has no data. It promotes a running learner once it is in sync, or removes it with `drop: true`. It also adds voters to
  the inventory that are missing there.
inputs:
  cluster: { type: cluster, description: The cluster with the unfinished members }
  member:
    {
      type: string,
      pick: member,
      default: '',
      description: 'Its name or ID, as etcd-inspect shows. Default: all unfinished',
    }
  drop: { type: boolean, default: false, description: Remove learners instead of promoting them }
  patience: { type: duration, default: 2m, min: 1s, description: How long a learner may make no progress }
with:
  member: ${{ member.name }}
  host: ${{ member.peerHost }}
  id: ${{ member.id }}

checks:
  - id: before
    uses: etcd.inspect
    with: { hash: false }
    allowProblems: true
  - set:
      meant: ${{ steps.before.members.filter(m, m.id != "" && inputs.member in ["", m.name, m.id]) }}
  - set:
      unstarted: ${{ vars.meant.filter(m, !m.started || m.isLearner && inputs.drop) }}
      learners: ${{ vars.meant.filter(m, m.isLearner && !inputs.drop && m.started) }}
      unknown: ${{ vars.meant.filter(m, !m.isLearner && m.host == "" && m.started) }}
  - name: there is something to finish
    assert:
      - that: vars.unstarted.size() + vars.learners.size() + vars.unknown.size() > 0
        else: >-
          ${{ inputs.cluster }} has no unfinished member${{ inputs.member == "" ? "" : " named " + inputs.member }}.
      - that: (vars.unknown + vars.learners).all(m, m.peerHost != "")
        else: >-
          The inventory has no host with the peer URL of ${{ (vars.unknown + vars.learners).map(m, m.peerHost == '',
          m.name + ' (' + m.peerUrls.join(', ') + ')').join(', ') }}. Add the host to the inventory, under hosts and
          under the spares of ${{ inputs.cluster }}, then run this again.

steps:
  - id: back
    forEach: vars.unstarted
    as: member
    steps:
      - name: '${{ member.name }}: take it out of the membership'
        uses: etcd.member.withdraw
      - id: host
        if: member.peerHost != ""
        steps:
          - id: left
            uses: service.status
          - if: '!steps.left.stopped'
            uses: service.stop
          - if: steps.left.dataDir != "absent"
            uses: dir.setAside
        rescue: # The cluster no longer needs this host, so a failure here does not hold up the others.
          - notify:
              message: >-
                ${{ member.name }} was removed, but ${{ member.peerHost }} was not cleaned up: ${{ failure.message }}
                Stop its etcd and move its data directory away before a new member joins there.
  - id: promoted
    forEach: vars.learners
    as: member
    steps:
      - uses: etcd.member.promote
        with:
          id: ${{ member.id }}
          patienceMs: ${{ inputs.patience }}
        noReturn: ${{ member.name }} now votes. To remove it, use etcd-remove-member.
  - id: noted
    forEach: vars.learners + vars.unknown
    as: member
    steps:
      - uses: inventory.add
  - id: after
    uses: etcd.inspect
    with: { hash: false }

outputs:
  removed: ${{ vars.unstarted.map(m, m.id) }}
  promoted: ${{ vars.learners.map(m, m.name) }}
  noted: ${{ vars.unknown.map(m, m.name) }}
  voters: ${{ steps.after.voters }}
  problems: ${{ steps.after.problems }}
