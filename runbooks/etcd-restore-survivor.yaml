# yaml-language-server: $schema=../docs/runbook.schema.json
runbook: 1
name: etcd-restore-survivor
title: Make a new cluster from the data of a surviving member
situation: The quorum is lost
description: |
  Use this for a cluster that has lost its quorum for good while a member still has its data. That data is usually newer
  than any backup. The run stops every member that it can reach and keeps it from starting. It chooses the data with the
  most advanced log and tests a copy of it with a throw-away etcd on loopback. Then it shows what would be lost and asks
  for approval. By default (`identity: new`), it takes a snapshot of the copy and restores all members from it as a new
  cluster. No old member can join that cluster, its revision never goes backwards, and the survivor's own data stays
  unchanged. With `identity: same`, the survivor's own data becomes a cluster of one member with the same IDs. The run
  then adds the other members again, one learner at a time.
quorum: lost
inputs:
  cluster: { type: cluster, description: The cluster to recover }
  host:
    {
      type: string,
      pick: host,
      default: '',
      description: 'The host with the data to use. Default: the most advanced log',
    }
  identity:
    type: enum
    values: [new, same]
    default: new
    description: new restores all members at once with a new cluster ID. same keeps the ID, and adds them one by one
  acknowledgeUnreachable:
    type: list
    pick: host
    default: []
    description: Hosts that cannot be reached. Naming one confirms that etcd never starts there again with its old data
  bump:
    type: integer
    default: 1000000000
    min: 0
    description: 'For a new identity: the least number to raise the revision by. 0 keeps the revision'
  approved: { type: boolean, default: false, description: The requester approves the data loss in advance }
  stable: { type: duration, default: 10s, description: How long the members must stay healthy }
with:
  choice: ${{ steps.choice }}
  plan: ${{ steps.plan }}
  host: ${{ vars.chosen.host }}
  member: ${{ vars.chosen.member }}

checks:
  - id: survey
    call: etcd.quorum-lost
  - id: choice
    uses: recover.choose
    with:
      survey: ${{ steps.survey }}
      way: survivor
      host: ${{ inputs.host }}
      identity: ${{ inputs.identity }}
      acknowledgeUnreachable: ${{ inputs.acknowledgeUnreachable }}
      bump: ${{ inputs.bump }}
      compare: false
  - id: plan
    uses: recover.plan
    with:
      choice: ${{ steps.choice }}
  - set:
      chosen: ${{ steps.choice }}

steps: # After a rejection, a person decides whether the fenced members start again.
  - id: renewed
    name: restore a copy of the data on all members, as a new cluster
    if: inputs.identity == "new"
    steps:
      - id: prepared
        call: etcd.prepare-restore
        with:
          approved: ${{ inputs.approved }}
      - set:
          chosen: ${{ steps.prepared.choice }}
      - call: etcd.replace-cluster
        with:
          restore: ${{ steps.prepared.restore }}
          withData: ${{ steps.prepared.withData }}
          stable: ${{ inputs.stable }}
  - id: forced
    name: make the data a cluster of one, and grow it back
    if: inputs.identity == "same"
    steps:
      - id: survivor
        call: etcd.try-survivor
      - set:
          chosen: ${{ steps.survivor }}
      - id: question
        uses: recover.question
        with:
          choice: ${{ vars.chosen }}
      - call: etcd.ask-recovery
        with:
          question: ${{ steps.question }}
          approved: ${{ inputs.approved }}
      - id: others
        forEach: vars.chosen.survey.hosts.filter(h, h.host != vars.chosen.host && h.data == "there")
        as: old
        steps:
          - id: aside
            uses: dir.setAside
            with:
              host: ${{ old.host }}
            undo: dir.restore
      - id: force
        uses: survivor.force
        with:
          loss: ${{ steps.question.loss }}
          acknowledgeUnreachable: ${{ inputs.acknowledgeUnreachable }}
        noReturn: >-
          The data of ${{ vars.chosen.member }} now forms a cluster of its own. A copy of the old data is kept beside it.
      - name: it has the same data as its copy
        assert:
          - that: steps.force.revision == vars.chosen.revision && steps.force.keys == vars.chosen.keys
            else: >-
              ${{ vars.chosen.member }} started with revision ${{ steps.force.revision }} and ${{ steps.force.keys }} keys, but
              its copy had ${{ vars.chosen.revision }} and ${{ vars.chosen.keys }}. The old data is kept in
              ${{ steps.force.kept }}.
      - uses: etcd.config.write
        with:
          from: ${{ vars.chosen.host }}
          initialCluster: ${{ steps.force.peerUrls.map(url, vars.chosen.member + '=' + url).join(',') }}
          state: existing
          settings: { force-new-cluster: '' } # With this setting, etcd would make a new cluster at every start.
      - uses: timeline.begin
        with:
          hosts: ${{ [vars.chosen.host] }}
          branch: ${{ steps.question.branch }}
      - uses: service.enable
      - uses: service.start
        with:
          acknowledgeUnreachable: ${{ inputs.acknowledgeUnreachable }}
      - id: alone
        name: ${{ vars.chosen.member }} serves as a cluster of one
        gate: etcd.inspect
        with: { hash: false }
        until: >-
          gate.voters == 1 && gate.leader == vars.chosen.member && gate.byName[vars.chosen.member].healthy &&
          gate.byName[vars.chosen.member].peerHost == vars.chosen.host && gate.revision >= vars.chosen.revision
        stable: ${{ inputs.stable }}
        every: 200ms
      - id: gone
        forEach: vars.chosen.survey.hosts.filter(h, h.member != "" && h.host != vars.chosen.host)
        as: other
        steps:
          - uses: inventory.remove
            with:
              member: ${{ other.member }}
              keepHost: ${{ other.reachable }}
      - call: etcd.try-backup
      - id: grow # Each member joins as a learner, because a second voter would block all writes until it has started.
        forEach: steps.plan.seats.filter(s, s.former != vars.chosen.member)
        as: seat
        steps:
          - call: etcd-add-member
            with:
              name: ${{ seat.member }}
              to: ${{ seat.host }}
              backup: false
              stable: ${{ inputs.stable }}
      - uses: etcd.probe.write
      - call: etcd.try-backup
      - call: etcd-after-change
  - id: after
    gate: etcd.inspect
    with: { recent: true }
    until: gate.leader != ""
  - set:
      loss: ${{ vars.chosen.survey.lossByHost[vars.chosen.host] }}

outputs:
  survivor: ${{ vars.chosen.member }}
  host: ${{ vars.chosen.host }}
  identity: ${{ inputs.identity }}
  revisionOfSurvivor: ${{ vars.chosen.revision }}
  keys: ${{ vars.chosen.keys }}
  snapshot: ${{ vars.chosen.path }}
  lost: '${{ vars.loss.entries == 0 && vars.loss.dropped == 0 ? "" : "Later writes: " + vars.loss.text }}'
  entriesLost: ${{ vars.loss.entries }} # -1 if nobody can know the number. `lost` has the reason.
  entriesDropped: ${{ vars.loss.dropped }}
  notSeen: ${{ vars.chosen.survey.hosts.map(h, h.member != "" && h.data == "unknown", h.host) }}
  clusterIdBefore: ${{ vars.chosen.survey.clusterId }}
  clusterId: ${{ steps.after.clusterId }}
  revision: ${{ steps.after.revision }}
  hash: ${{ steps.after.hash }}
  agree: ${{ steps.after.agree }}
  members: ${{ steps.after.members.map(m, m.name + " on " + m.host) }}
  left: ${{ steps.plan.left }}
