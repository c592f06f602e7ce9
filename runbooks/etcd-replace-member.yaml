# yaml-language-server: $schema=../docs/runbook.schema.json
runbook: 1
name: etcd-replace-member
title: Replace a member with a new one
situation: A member has failed or must be replaced
listed: first
description: |
  Use this for a member that has failed, whose data differs from the others, or whose host must be retired. The new
  member starts as a non-voting learner with no data, and is promoted once it is in sync. A failed member is fenced and
  removed first, because etcd may refuse to add a member while a voting member is down. A healthy member stays until the
  new one is promoted, so the number of voting members never drops. It is removed first only if the new member uses the
  same host. The old data is moved aside, never deleted. After the removal, etcd must never be started with that data
  again.
inputs:
  cluster: { type: cluster, description: The cluster the member belongs to }
  member: { type: member, description: The member to replace }
  to: { type: host, description: "The new member's host: a spare, or the old member's host (its data is moved aside)" }
  name:
    type: string
    default: ''
    pattern: '([A-Za-z0-9]([A-Za-z0-9._-]*[A-Za-z0-9])?)?'
    description: >-
      The new member's name. By default, the old name is reused if the old member is removed first. Otherwise the next
      name in the sequence is used, such as etcd-4. If members are named after their hosts, the new host's name is used
  acknowledgeUnreachable:
    type: string
    repeatable: false
    pick: host
    default: ''
    description: The member's host, if SSH cannot reach it. You confirm that etcd is stopped and will stay stopped
  stable: { type: duration, default: 10s, description: How long the cluster must stay healthy with the new member }
  maxLag: { type: integer, default: 100, min: 1, description: 'Maximum learner lag at promotion, in log entries' }
  patience: { type: duration, default: 2m, min: 1s, description: Timeout for a learner to start or make progress }
  inPlace: { type: boolean, default: false, description: 'Replace a healthy member on the same host, with empty data' }
with:
  member: ${{ inputs.member }}
  host: ${{ inputs.to }}
  to: ${{ inputs.to }}
  from: ${{ vars.model.host }}
  name: ${{ vars.name }}

checks: # Check the preconditions of both the removal and the addition before starting either.
  - id: before
    uses: etcd.inspect
    allowProblems: true
  - set:
      old: ${{ steps.before.byName[inputs.member] }}
  - name: ${{ inputs.member }} can be replaced
    assert:
      - that: vars.old.id != ""
        else: >-
          ${{ inputs.member }} is no longer a member of ${{ inputs.cluster }}. Remove it from the inventory, then add
          another member (etcd-add-member).
      - that: vars.old.host != inputs.to || !vars.old.healthy || inputs.inPlace
        else: >-
          ${{ inputs.member }} is healthy on ${{ inputs.to }}, so there is nothing to replace. To recreate it there with
          empty data anyway, run again with inPlace: true.
  - id: plan
    uses: etcd.member.plan
    with:
      change: replace
      members: ${{ [inputs.member] }}
      hosts: ${{ [inputs.to] }}
      names: ${{ [inputs.name] }}
    else: ${{ inputs.member }} cannot be replaced
  - assert:
      - that: steps.plan.lowest >= 0
        else: >-
          The old member must be removed first, but ${{ inputs.cluster }} would lose quorum without it (failure
          tolerance ${{ steps.before.margin }}). Choose another host.
  - set:
      name: ${{ steps.plan.steps[0].name }}
      addFirst: ${{ !steps.plan.steps[0].failed && vars.old.host != inputs.to }}
      model: ${{ (steps.before.members.filter(m, m.healthy && m.name != inputs.member) + [vars.old])[0] }}
      disputed: ${{ steps.before.comparable && !steps.before.agree && steps.before.differing.size() == 0 }}
      aside: ''
  - id: old
    call: etcd.can-fence
    with:
      host: ${{ vars.old.host }}
      acknowledged: ${{ inputs.acknowledgeUnreachable }}
  - assert:
      - that: steps.old.sshReachable || vars.old.host != inputs.to
        else: SSH cannot reach ${{ inputs.to }}, so the new member cannot run there. Choose another host.
  - id: check # Check even the old member's own host, because the removal cannot be undone.
    call: etcd.can-join
    with:
      model: ${{ vars.model.name }}
      replacing: ${{ vars.old.host == inputs.to }}
      without: ${{ steps.before.members.map(m, !m.healthy, m.host) }}
  - id: clients
    uses: etcd.clients
    with:
      leaving: ${{ [vars.old.host] }}
      joining: ${{ [inputs.to] }}
      down: ${{ steps.before.members.map(m, !m.healthy, m.host) }}

steps:
  - phase: Replace ${{ inputs.member }} with a new member on ${{ inputs.to }}
  - id: consent
    name: replace ${{ inputs.member }}
    approve:
      covers: { harm: disruption }
      whenRequired: disruption
      consequences:
        - ${{ steps.clients.consequences }}
        - { kind: change, text: '${{ steps.plan.steps[0].text }}' }
        - kind: effect
          text: 'Failure tolerance: ${{ steps.before.margin }} now, ${{ steps.plan.lowest }} at its lowest.'
        - { kind: undo, text: Removing a member cannot be undone. }
  - name: announce the new client endpoints
    if: steps.clients.consequences.exists(c, c.code == "no-endpoint-remains")
    notify: { message: '${{ inputs.cluster }}: ${{ steps.clients.notice }}' }
  - if: steps.check.otherVersion
    call: etcd.match-version
  - id: backup
    uses: etcd.backup
    with:
      onSpare: true
      orOnMember: true # The backup host may be the one that failed.
      avoid: ${{ vars.old.host }}
  - id: oldOneFirst
    if: '!vars.addFirst'
    steps:
      - id: removed
        name: remove ${{ inputs.member }}
        call: etcd-remove-member
        with:
          margin: 0
          acknowledgeUnreachable: ${{ inputs.acknowledgeUnreachable }}
          backup: false
          stable: 1s
          successor: ${{ inputs.to }}
      - set:
          aside: ${{ steps.removed.setAside }}
  - id: added
    name: add ${{ vars.name }}
    call: etcd-add-member
    with:
      peerUrls: ${{ vars.old.peerUrls.filter(url, vars.old.host == inputs.to) }}
      backup: false
      stable: ${{ inputs.stable }}
      maxLag: ${{ inputs.maxLag }}
      patience: ${{ inputs.patience }}
  - id: oldOneLast # Remove the old member last, so that the number of voting members never drops.
    if: vars.addFirst
    steps:
      - id: gone
        name: remove ${{ inputs.member }}
        call: etcd-remove-member
        with:
          margin: '${{ steps.before.margin > 0 ? steps.before.margin : 0 }}'
          backup: false
          stable: ${{ inputs.stable }}
      - set:
          aside: ${{ steps.gone.setAside }}
  # If no majority had the same data before, the members may still differ. An approver has accepted that. The new
  # member now reveals which member has the wrong data.
  - id: after
    name: all members are healthy and have the same data
    gate: etcd.inspect
    until: >-
      gate.learners == 0 && gate.alarms.size() == 0 && gate.voters == steps.before.voters &&
      (gate.healthy && gate.agree && gate.comparable && gate.problems.size() == 0 ||
      vars.disputed && gate.byName[vars.name].healthy)
    every: 500ms
    timeout: 2m
  - id: database
    call: etcd.patroni-outcome
    with: { before: '${{ steps.clients.patroni }}' }

outputs:
  summary: >-
    ${{ vars.name }} on ${{ inputs.to }} has replaced ${{ inputs.member }} on ${{ vars.old.host }}. ${{ inputs.cluster
    }} has ${{ countOf(steps.after.voters, "voting member") }} and tolerates ${{ countOf(steps.after.margin,
    "failure") }}.
  highlights: [patroni]
  member: ${{ vars.name }}
  id: ${{ steps.added.id }}
  replaced: ${{ inputs.member }}
  replacedId: ${{ vars.old.id }}
  from: ${{ vars.old.host }}
  to: ${{ inputs.to }}
  setAside: ${{ vars.aside }}
  margin: ${{ steps.after.margin }}
  revision: ${{ steps.after.revision }}
  problems: ${{ steps.after.problems }}
  backup: ${{ steps.backup.path }}
  backupHost: ${{ steps.backup.host }}
  endpointsBefore: ${{ steps.clients.before }}
  endpoints: ${{ steps.clients.after }}
  connected: ${{ steps.clients.connected }}
  patroni: ${{ steps.database.lines }}
  todo: >-
    ${{ steps.clients.todo + (steps.old.sshReachable ? [] : ["When " + vars.old.host +
    " can be reached again: `quorate run etcd-fence-returned -c " + inputs.cluster + "`"]) }}
