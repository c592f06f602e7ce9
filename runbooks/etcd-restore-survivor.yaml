# yaml-language-server: $schema=../docs/runbook.schema.json
runbook: 1
name: etcd-restore-survivor
title: Rebuild a cluster from the data of a surviving member
situation: The cluster has lost quorum
description: |
  Use this when a cluster has permanently lost quorum but a member still has its data. That data is usually newer than
  any backup. The run stops all reachable members and prevents them from starting. It chooses the data with the most
  up-to-date log and tests a copy of it with a private, temporary etcd. It then shows what would be lost and asks for
  approval. By default (`identity: new`), it takes a snapshot of the copy and restores all members from it as a new
  cluster. No old member can join that cluster, the revision never goes backwards, and the survivor's original data is
  not modified. With `identity: same`, the survivor's original data becomes a single-member cluster with the same IDs.
  The run then adds the other members back, one learner at a time.
quorum: lost
inputs:
  cluster: { type: cluster, description: The cluster to recover }
  host:
    {
      type: string,
      pick: host,
      default: '',
      description: 'The host whose data to use. Default: the host with the most up-to-date log',
    }
  identity:
    type: enum
    values: [new, same]
    default: new
    description: >-
      "new" restores all members at once with a new cluster ID. "same" keeps the ID and adds the members one at a time
  acknowledgeUnreachable:
    type: list
    pick: host
    default: []
    description: Unreachable hosts. Listing one confirms that etcd will never start there with its old data
  bump:
    type: integer
    default: 1000000000
    min: 0
    description: Minimum revision bump. Applies only when restoring with a new cluster ID. Set to 0 to keep the revision
  approved: { type: boolean, default: false, description: Approve the data loss in advance }
  keepLeases: { type: boolean, default: false, description: 'Restore leases as they are, so that old locks can return' }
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
      keepLeases: ${{ inputs.keepLeases }}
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
      patroni: '${{ [""].take(0) }}'
      encrypted: ''

steps: # After a rejection, an operator decides whether to restart the fenced members.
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
      - id: replaced
        call: etcd.replace-cluster
        with:
          restore: ${{ steps.prepared.restore }}
          withData: ${{ steps.prepared.withData }}
          stable: ${{ inputs.stable }}
      - set: { patroni: '${{ steps.replaced.patroni }}', encrypted: '${{ steps.replaced.encrypted }}' }
  - id: forced
    name: force a single-member cluster, then add the others back
    if: inputs.identity == "same"
    steps:
      - id: first # If the policy would ask about stopping the survivor, ask about the whole recovery instead.
        steps:
          - { id: expected, uses: recover.question }
          - call: etcd.ask-recovery
            with: { question: '${{ steps.expected }}', whenRequired: disruption }
      - id: survivor
        call: etcd.try-survivor
      - set:
          chosen: ${{ steps.survivor }}
      - id: usable
        uses: recover.question
        with: { choice: '${{ vars.chosen }}' }
      - set: { leases: '${{ steps.usable.replaced }}' }
      - if: steps.usable.replacesLeases
        steps:
          - id: leases
            name: count the leased keys
            uses: leases.replace
            with:
              path: ${{ vars.chosen.path }}
              revision: ${{ vars.chosen.revision }}
              hosts: []
              patroni: ${{ steps.plan.patroni }}
          - set: { leases: '${{ steps.leases }}' }
      - id: question
        uses: recover.question
        with:
          replaced: ${{ vars.leases }}
          choice: ${{ vars.chosen }}
      - call: etcd.ask-recovery
        with:
          question: ${{ steps.question }}
          approved: ${{ inputs.approved }}
      - id: others
        name: for each host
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
          ${{ vars.chosen.member }} now forms a single-member cluster. A copy of its old data is kept next to the data
          directory.
      - name: the survivor's data matches the tested copy
        assert:
          - that: steps.force.revision == vars.chosen.revision && steps.force.keys == vars.chosen.keys
            else: >-
              ${{ vars.chosen.member }} started with revision ${{ steps.force.revision }} and ${{ steps.force.keys }} keys, but
              its copy had ${{ vars.chosen.revision }} and ${{ vars.chosen.keys }}. The old data is kept in
              ${{ steps.force.kept }}.
      - if: steps.question.replacesLeases
        steps:
          - id: inPlace
            uses: survivor.leases
            with: { loss: '${{ steps.question.loss }}', patroni: '${{ steps.plan.patroni }}' }
          - set: { leases: '${{ steps.inPlace }}' }
      - uses: etcd.config.write
        with:
          from: ${{ vars.chosen.host }}
          initialCluster: ${{ steps.force.peerUrls.map(url, vars.chosen.member + '=' + url).join(',') }}
          state: existing
          settings: { force-new-cluster: '' } # Otherwise etcd would create a new cluster at every start.
      - uses: timeline.begin
        with:
          hosts: ${{ [vars.chosen.host] }}
          branch: ${{ steps.question.branch }}
      - uses: service.enable
      - uses: service.start
        with:
          acknowledgeUnreachable: ${{ inputs.acknowledgeUnreachable }}
      - id: alone
        name: ${{ vars.chosen.member }} is serving as a single-member cluster
        gate: etcd.inspect
        with: { hash: false }
        until: >-
          gate.voters == 1 && gate.leader == vars.chosen.member && gate.byName[vars.chosen.member].healthy &&
          gate.byName[vars.chosen.member].peerHost == vars.chosen.host && gate.revision >= vars.chosen.revision
        stable: ${{ inputs.stable }}
        every: 200ms
      - id: gone
        name: for each host
        forEach: vars.chosen.survey.hosts.filter(h, h.member != "" && h.host != vars.chosen.host)
        as: other
        steps:
          - uses: inventory.remove
            with:
              member: ${{ other.member }}
              keepHost: ${{ other.reachable }}
      - id: locks
        call: etcd.release-locks
        with: { replaced: '${{ vars.leases }}', stoppedAt: '${{ steps.question.replaced.beganAt }}' }
      - set: { patroni: '${{ steps.locks.patroni }}' }
      - call: etcd.try-backup
      - id: grow # Members join as learners, because a second voting member would block all writes until it starts.
        name: for each member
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
      - id: sealed
        call: etcd.encrypt-survivor
        with: { hosts: '${{ [vars.chosen.host] }}' }
      - set: { encrypted: '${{ steps.sealed.path }}' }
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
  snapshot: '${{ vars.encrypted == "" ? vars.chosen.path : vars.encrypted }}'
  lost: '${{ vars.loss.entries == 0 && vars.loss.dropped == 0 ? "" : "Later writes: " + vars.loss.text }}'
  entriesLost: ${{ vars.loss.entries }} # -1 if unknown. `lost` gives the reason.
  entriesDropped: ${{ vars.loss.dropped }}
  notSeen: ${{ vars.chosen.survey.hosts.map(h, h.member != "" && h.data == "unknown", h.host) }}
  clusterIdBefore: ${{ vars.chosen.survey.clusterId }}
  clusterId: ${{ steps.after.clusterId }}
  revision: ${{ steps.after.revision }}
  hash: ${{ steps.after.hash }}
  agree: ${{ steps.after.agree }}
  members: ${{ steps.after.members.map(m, m.name + " on " + m.host) }}
  left: ${{ steps.plan.left }}
  endpointsBefore: ${{ steps.plan.endpointsBefore }}
  endpoints: ${{ steps.plan.endpoints }}
  patroni: ${{ vars.patroni }}
