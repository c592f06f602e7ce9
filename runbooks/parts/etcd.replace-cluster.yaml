# yaml-language-server: $schema=../../docs/runbook.schema.json
part: 1
name: etcd.replace-cluster
internal: true
description: Fences the old members, activates the staged data, starts it as a new cluster and verifies the result.
inputs:
  cluster: { type: cluster }
  choice: { type: output, of: recover.choose }
  plan: { type: output, of: recover.plan }
  restore: { type: output, of: recover.question }
  withData: { type: list, description: From recover.recheck }
  stable: { type: duration }
with:
  choice: ${{ inputs.choice }}
  plan: ${{ inputs.plan }}
  member: ${{ node.member }}
  host: ${{ node.host }}
  hosts: ${{ inputs.plan.hosts }}
  initialCluster: ${{ inputs.plan.initialCluster }}
  branch: ${{ inputs.restore.branch }}
steps:
  - if: inputs.choice.way != "survivor" # etcd.try-survivor has already fenced the members.
    call: etcd.fence
  - id: aside
    forEach: inputs.choice.survey.hosts.filter(h, h.reachable)
    as: node
    maxParallel: 10
    steps:
      - id: data
        if: node.data == "there" || node.host in inputs.withData
        uses: dir.setAside
        undo: dir.restore
  - id: restore
    forEach: inputs.plan.seats
    as: node
    maxParallel: 10
    steps:
      - id: configuration
        uses: etcd.config.write
        with:
          from: ${{ node.model }}
          initialCluster: ${{ inputs.plan.initialCluster }}
          token: ${{ inputs.plan.token }}
          saved: ${{ inputs.plan.saved }}
          state: existing
          settings: { force-new-cluster: '' }
        undo: etcd.config.restore
      - id: restored
        name: '${{ node.host }}: activate the restored data of ${{ node.member }}'
        uses: etcd.restore
        with:
          path: ${{ inputs.restore.paths[node.host] }}
          revision: ${{ inputs.restore.revision }}
          bumpBy: ${{ inputs.restore.bumpBy }}
          loss: ${{ inputs.restore.loss }}
          owner: ${{ inputs.choice.survey.owner }}
          acknowledgeUnreachable: ${{ inputs.choice.acknowledgeUnreachable }}
        undo: dir.deactivate
      - id: allow
        uses: service.enable
        undo: [uses: service.stop, uses: service.disable] # A reboot may have started etcd.
  - id: timeline
    uses: timeline.begin
    undo: timeline.cancel
  - id: start # Start the members together, because none of them can serve without quorum.
    uses: service.startTogether
    skippable: true
    undo:
      - forEach: inputs.plan.seats
        as: node
        steps:
          - uses: service.stop
  - id: up
    name: the restored cluster is healthy and has a new ID
    gate: etcd.inspect
    with: { at: '${{ inputs.plan.at }}', tolerate: [NOSPACE] }
    until: >-
      !(gate.clusterId in ["", inputs.choice.survey.clusterId]) && gate.leader != "" &&
      inputs.plan.seats.all(s, gate.byName[s.member].healthy && gate.byName[s.member].host == s.host) &&
      gate.voters == inputs.plan.seats.size() && gate.learners == 0 && gate.raised.all(a, a.kind == "NOSPACE") &&
      gate.agree && gate.comparable && gate.revision >= inputs.restore.revision
    stable: ${{ inputs.stable }}
    every: 500ms
    timeout: 10m
    else: The restored members did not become healthy. The old data is kept on every host, and a rollback restores it.
    noReturn: ${{ inputs.cluster }} is now serving as a new cluster, and a rollback would lose its new writes.
  - id: record
    forEach: inputs.plan.moves
    as: node
    steps:
      - uses: inventory.remove
        with:
          member: ${{ node.former }}
          keepHost: false
          formerId: ${{ inputs.choice.survey.clusterId }}
      - if: node.host != ""
        uses: inventory.add
  - if: inputs.plan.endpointsBefore != inputs.plan.endpoints
    notify:
      message: >-
        The client endpoints of ${{ inputs.cluster }} have changed from ${{ inputs.plan.endpointsBefore.join(',') }} to
        ${{ inputs.plan.endpoints.join(',') }}. Update your clients.
  - id: counted # Clients may be writing already, so use the initial revision. Older etcdutl cannot bump revisions.
    uses: etcd.keys.count
    with:
      revision: '${{ steps.up.revision >= inputs.restore.raised ? inputs.restore.raised : inputs.restore.revision }}'
  - name: the restored keys match the snapshot
    assert:
      - that: inputs.restore.keys.size() == 0 || steps.counted.keys in inputs.restore.keys
        else: The snapshot has ${{ inputs.restore.keys[0] }} keys, but the cluster has ${{ steps.counted.keys }}.
  - set: { alarm: '' }
  - id: space # Alarms are restored with the snapshot. Writes are blocked anyway, so defragmenting costs little.
    name: reclaim space to clear the snapshot's NOSPACE alarm
    if: steps.up.alarms.size() > 0
    steps:
      - forEach: inputs.plan.seats
        as: node
        steps:
          - uses: etcd.defragment
            with: { outage: '${{ steps.up.alarms.size() > 0 }}' } # Unknown to a plan, which would wait for the member.
      - uses: etcd.alarm.disarm
    rescue:
      - set:
          alarm: ${{ inputs.cluster }} was restored, but a NOSPACE alarm is blocking writes. ${{ failure.message }}
      - notify: { message: '${{ vars.alarm }}' }
  - id: probe
    if: vars.alarm == ""
    uses: etcd.probe.write
  - uses: snapshot.discard
  - parallel: # Run in parallel, so that a dead host in one step does not delay the other.
      - id: saved
        call: etcd.try-backup
      - id: locks
        call: etcd.release-locks
        with:
          replaced: ${{ inputs.restore.replaced }}
          stoppedAt: '${{ inputs.choice.survey.lost ? inputs.restore.replaced.beganAt : steps.timeline.beganAt }}'
      - id: told
        call: etcd-after-change
  - set: { encrypted: '' }
  - if: inputs.choice.way == "survivor"
    steps:
      - id: sealed
        call: etcd.encrypt-survivor
        with:
          hosts: ${{ inputs.choice.survey.hosts.map(h, h.reachable, h.host) }}
      - set: { encrypted: '${{ steps.sealed.path }}' }
outputs:
  encrypted: ${{ vars.encrypted }} # The new path of the survivor's snapshot, if it has one.
  alarm: ${{ vars.alarm }}
  backup: ${{ steps.saved }}
  patroni: ${{ steps.locks.patroni }}
