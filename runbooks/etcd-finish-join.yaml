# yaml-language-server: $schema=../docs/runbook.schema.json
runbook: 1
name: etcd-finish-join
title: Finish or undo an interrupted member addition
situation: A run was interrupted
listed: diagnosis
description: |
  An interrupted run or `kubeadm join` can leave behind a member that never started or is still a learner. Such a member
  prevents etcd from adding others, and most runbooks refuse to start. The run removes any member that never started,
  because such a member has no data. A running learner is promoted once it is in sync, or removed if `drop` is true. The
  run also adds any voting members that are missing from the inventory.
inputs:
  cluster: { type: cluster, description: The cluster with the unfinished members }
  member:
    {
      type: string,
      pick: member,
      default: '',
      description: 'Member name or ID, as shown by etcd-inspect. Default: all unfinished members',
    }
  drop: { type: boolean, default: false, description: Remove learners instead of promoting them }
  patience: { type: duration, default: 2m, min: 1s, description: Timeout for a learner to make progress }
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
  - name: an unfinished member exists
    assert:
      - that: vars.unstarted.size() + vars.learners.size() + vars.unknown.size() > 0
        else: >-
          ${{ inputs.cluster }} has no unfinished member${{ inputs.member == "" ? "" : " named " + inputs.member }}.
      - that: (vars.unknown + vars.learners).all(m, m.peerHost != "")
        else: >-
          No host in the inventory matches the peer URL of ${{ (vars.unknown + vars.learners).map(m, m.peerHost == '',
          m.name + ' (' + m.peerUrls.join(', ') + ')').join(', ') }}. Add the host to the inventory, both under hosts
          and under the spares of ${{ inputs.cluster }}, then run this runbook again.

steps:
  - id: back
    forEach: vars.unstarted
    as: member
    steps:
      - name: '${{ member.name }}: remove from the cluster'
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
        rescue: # The cluster no longer needs this host, so a failure here does not block the other members.
          - notify:
              message: >-
                ${{ member.name }} was removed, but ${{ member.peerHost }} was not cleaned up: ${{ failure.message }}
                Stop etcd and move the data directory aside before a new member joins on that host.
  - id: promoted
    forEach: vars.learners
    as: member
    steps:
      - uses: etcd.member.promote
        with:
          id: ${{ member.id }}
          patienceMs: ${{ inputs.patience }}
        noReturn: ${{ member.name }} is now a voting member. To remove it, use etcd-remove-member.
  - id: noted
    forEach: vars.learners + vars.unknown
    as: member
    steps:
      - uses: inventory.add
  - id: after
    uses: etcd.inspect
    with: { hash: false }

outputs:
  summary: >-
    The interrupted addition is settled. ${{ inputs.cluster }} has ${{ countOf(steps.after.voters, "voting member")
    }}.
  highlights: [removed, promoted]
  removed: ${{ vars.unstarted.map(m, m.id) }}
  promoted: ${{ vars.learners.map(m, m.name) }}
  noted: ${{ vars.unknown.map(m, m.name) }}
  voters: ${{ steps.after.voters }}
  problems: ${{ steps.after.problems }}
