# yaml-language-server: $schema=../docs/runbook.schema.json
runbook: 1
name: etcd-replace-member
title: Replace a member with a new one
situation: A member is dead, or should be another
description: |
  Use this for a member that has failed, that holds different data, or whose host must go. The new member starts without
  data, as a learner without a vote, and is promoted once it is in sync. A failed member is fenced and removed first,
  because etcd may refuse to add a member while a voter is down. A healthy member stays until the new one votes, so that
  the cluster never has fewer voters than before. It goes first only if the new member uses the same host. The run sets
  the old data aside and never deletes it. After the removal, that data must never be started again.
inputs:
  cluster: { type: cluster, description: The cluster the member belongs to }
  member: { type: member, description: The member to replace }
  to: { type: host, description: "The new member's host: a spare, or the old one's own host, whose data is set aside" }
  name:
    type: string
    default: ''
    pattern: '([A-Za-z0-9]([A-Za-z0-9._-]*[A-Za-z0-9])?)?'
    description: >-
      The new name. Default: the old one if that member goes first, else the next of a series such as etcd-4. Members
      that are named after their hosts get the name of the new host
  acknowledgeUnreachable:
    type: string
    pick: host
    default: ''
    description: The member's host if SSH cannot reach it. You confirm that etcd is stopped there and stays stopped
  stable: { type: duration, default: 10s, description: How long the cluster must stay healthy with the new member }
  maxLag: { type: integer, default: 100, min: 1, description: How many log entries a promoted learner may lag }
  patience: { type: duration, default: 2m, min: 1s, description: How long a learner may take to start or may stall }
  inPlace: { type: boolean, default: false, description: 'Replace a healthy member on its own host, without its data' }
with:
  member: ${{ inputs.member }}
  host: ${{ inputs.to }}
  to: ${{ inputs.to }}
  from: ${{ vars.model.host }}
  name: ${{ vars.name }}

checks: # The run checks the conditions for both the removal and the addition before it starts either.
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
          ${{ inputs.member }} is healthy on ${{ inputs.to }}, so there is nothing to replace. To start it there with
          empty data anyway, start again with inPlace: true.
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
          The old member must go first, but ${{ inputs.cluster }} would lose its quorum without it (margin
          ${{ steps.before.margin }}). Choose another host.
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
  - id: check # This also holds for the old member's own host, because its removal cannot be undone.
    call: etcd.can-join
    with:
      model: ${{ vars.model.name }}
      replacing: ${{ vars.old.host == inputs.to }}
      without: ${{ steps.before.members.map(m, !m.healthy, m.host) }}

steps:
  - phase: Replace ${{ inputs.member }} with a new member on ${{ inputs.to }}
  - if: has(steps.check.otherVersion) && steps.check.otherVersion
    call: etcd.match-version
  - id: backup
    uses: etcd.backup
    with:
      onSpare: true
      orOnMember: true # The host of the backups may be the one that died.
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
  - id: oldOneLast # The old member goes last, so that the cluster never has fewer voters than before.
    if: vars.addFirst
    steps:
      - id: gone
        name: remove ${{ inputs.member }}
        call: etcd-remove-member
        with:
          margin: ${{ steps.before.margin }}
          backup: false
          stable: ${{ inputs.stable }}
      - set:
          aside: ${{ steps.gone.setAside }}
  # The members may still hold different data if there was no majority before. A person has accepted that, and the new
  # member now shows which one is wrong.
  - id: after
    name: all members are healthy and hold the same data
    gate: etcd.inspect
    until: >-
      gate.learners == 0 && gate.alarms.size() == 0 && gate.voters == steps.before.voters &&
      (gate.healthy && gate.agree && gate.comparable && gate.problems.size() == 0 ||
      vars.disputed && gate.byName[vars.name].healthy)
    every: 500ms
    timeout: 2m

outputs:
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
