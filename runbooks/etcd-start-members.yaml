# yaml-language-server: $schema=../docs/runbook.schema.json
runbook: 1
name: etcd-start-members
title: Start stopped members
situation: A member is stopped
listed: diagnosis
description: |
  Use this when the cluster has quorum but a member is stopped, for example after an interrupted run or a host repair.
  The run starts each member on its current host with its existing data, and waits until it is healthy. It refuses to
  use data that is stale, belongs to another member or is also in place on another host. If a member fails to start, the
  run reports the cause from the etcd log. If quorum is lost, use etcd-recover.
inputs:
  cluster: { type: cluster, description: The cluster the members belong to }
  members:
    {
      type: list,
      pick: member,
      default: [],
      description: 'The members to start. Default: all that are stopped or crashing',
    }
  liftFence:
    type: boolean
    repeatable: false
    default: false
    description: Also start members that were fenced by a run or an operator
  stable: { type: duration, default: 5s, description: How long each member must stay healthy }
with:
  host: ${{ host.host }}

checks:
  - id: before
    uses: etcd.survey
    with: { hash: false }
  - set:
      hosts: >-
        ${{ steps.before.hosts.filter(h, h.member != '' &&
        (inputs.members.size() == 0 ? h.service in ['stopped', 'restarting'] : h.member in inputs.members)) }}
  - set:
      fenced: ${{ vars.hosts.map(h, h.fenced || h.fenceDamaged, h.host) }}
  - name: the members can be started
    assert:
      - that: steps.before.etcd.quorumLives == "yes"
        else: Could not confirm that ${{ inputs.cluster }} has quorum. ${{ steps.before.advice[0] }}
      - that: inputs.members.all(m, vars.hosts.exists(h, h.member == m))
        else: >-
          The inventory of ${{ inputs.cluster }} has no member named
          ${{ inputs.members.filter(m, !vars.hosts.exists(h, h.member == m)).join(', ') }}.
      - that: vars.hosts.size() > 0
        else: No member of ${{ inputs.cluster }} is known to be stopped.
      - that: vars.hosts.all(h, h.reachable)
        else: "${{ vars.hosts.map(h, !h.reachable, h.host + ' is unreachable: ' + h.why).join(' ') }}"
      - that: vars.hosts.all(h, !steps.before.moves.exists(m, m.member == h.member))
        else: >-
          A move of ${{ steps.before.moves.map(m, m.member).join(', ') }} is unfinished, so its data may be stale. Use
          `quorate run etcd-finish-move -c ${{ inputs.cluster }} -i member=${{ steps.before.moves[0].member }}`.
      - that: vars.hosts.all(h, h.memberId != "" && h.memberId == steps.before.etcd.byName[h.member].id)
        else: >-
          ${{ vars.hosts.map(h, h.memberId == '' || h.memberId != steps.before.etcd.byName[h.member].id, h.host)
          .join(', ') }} does not have its member's data. ${{ steps.before.advice[0] }}
      - that: >-
          !steps.before.history.copies.exists(c, c.kind == "member" && vars.hosts.exists(h, h.host == c.host) &&
          (c.place in ["ahead", "diverged"] || c.place == "unknown" && steps.before.history.copies.exists(l, l.lost)))
        else: The cluster could overwrite writes that only a stopped member has. ${{ steps.before.advice[0] }}
      - that: inputs.liftFence || vars.fenced.size() == 0
        else: >-
          etcd is fenced on ${{ vars.fenced.join(', ') }}. Find out why, then run again with liftFence: true.

steps:
  - id: members
    forEach: vars.hosts
    as: host
    steps:
      - id: allow
        if: host.host in vars.fenced
        uses: service.enable
        undo: service.disable
      - id: start # etcd.survey finds the output of a failed start by the path of this step.
        name: '${{ host.member }}: start etcd on ${{ host.host }}'
        if: host.service != "running"
        uses: service.start
        onFailure: fail # A retry cannot succeed until an operator fixes the cause, so fail and release the lock.
      - id: back
        name: ${{ host.member }} is healthy and stable again
        gate: etcd.inspect
        with: { hash: false, tolerate: [NOSPACE] }
        until: gate.byName[host.member].healthy
        stable: ${{ inputs.stable }}
        every: 200ms
        else: ${{ host.member }} did not become healthy. Run etcd-inspect to find the cause
        noReturn: ${{ host.member }} is back in service.

outputs:
  summary: >-
    ${{ vars.hosts.size() > 0 ? "Serving again: " + vars.hosts.map(h, h.member).join(", ") + "." :
    "No member was started." }}
  members: ${{ vars.hosts.map(h, h.member) }}
