# yaml-language-server: $schema=../../docs/runbook.schema.json
part: 1
name: etcd.replace-cluster
internal: true
description: Fences the old members, activates the staged data, starts it as a new cluster and verifies the result.
inputs:
  cluster: { type: cluster }
  planned: { type: output, of: recover.revise, description: The decision before the first change }
  decision: { type: output, of: recover.revise }
  withData: { type: list, description: From recover.recheck }
  stable: { type: duration }
with:
  member: ${{ node.member }}
  host: ${{ node.host }}
  hosts: ${{ vars.plan.hosts }}
  initialCluster: ${{ vars.plan.initialCluster }}
  branch: ${{ vars.restore.branch }}
steps:
  - set:
      plan: ${{ inputs.planned.progress.plan }}
      restore: ${{ inputs.decision.restore }}
      saved: ${{ inputs.decision.result.saved }}
  - if: '!inputs.planned.stopsFirst' # Otherwise etcd.read-members has fenced them.
    steps:
      - id: fenced
        call: etcd.fence
        with: { decision: '${{ inputs.planned }}' }
      - set: { saved: '${{ steps.fenced.saved }}' }
  - if: inputs.planned.survey.controlPlane.planes.size() > 0
    call: kubernetes.stop-control-plane
    with: { hosts: '${{ inputs.planned.survey.controlPlane.planes }}' }
  - id: aside
    forEach: inputs.planned.survey.hosts.filter(h, h.reachable)
    as: node
    maxParallel: 10
    steps:
      - id: data
        if: node.data == "there" || node.host in inputs.withData
        uses: dir.setAside
        undo: dir.restore
  - id: restore
    forEach: vars.plan.seats
    as: node
    maxParallel: 10
    steps:
      - id: configuration
        uses: etcd.config.write
        with:
          from: ${{ node.model }}
          initialCluster: ${{ vars.plan.initialCluster }}
          token: ${{ vars.plan.token }}
          saved: ${{ vars.plan.saved }}
          state: existing
          settings: { force-new-cluster: '' }
        undo: etcd.config.restore
      - id: restored
        name: '${{ node.host }}: activate the restored data'
        uses: etcd.restore
        with:
          path: ${{ vars.restore.paths[node.host] }}
          revision: ${{ vars.restore.revision }}
          bumpBy: ${{ vars.restore.bumpBy }}
          loss: ${{ vars.restore.harm }}
          owner: ${{ inputs.planned.survey.owner }}
          acknowledgeUnreachable: ${{ inputs.planned.request.acknowledgeUnreachable }}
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
    undo: # Clients can write until the members have stopped.
      - call: etcd.unwritten
      - forEach: vars.plan.seats
        as: node
        steps:
          - uses: service.stop
      - call: etcd.unwritten
  - id: up
    name: the restored cluster is healthy and has a new ID
    gate: etcd.inspect
    with: { at: '${{ vars.plan.at }}', tolerate: [NOSPACE] }
    until: >-
      !(gate.clusterId in ["", vars.restore.formerId]) && gate.leader != "" &&
      vars.plan.seats.all(s, gate.byName[s.member].healthy && gate.byName[s.member].host == s.host) &&
      gate.voters == vars.plan.seats.size() && gate.learners == 0 && gate.raised.all(a, a.kind == "NOSPACE") &&
      gate.agree && gate.comparable && gate.revision >= vars.restore.revision
    stable: ${{ inputs.stable }}
    every: 500ms
    timeout: 10m
    else: The restored members did not become healthy. The old data is kept on every host. If a rollback is refused because clients have written, retry or abort, and run etcd-inspect.
    noReturn: ${{ inputs.cluster }} is now serving as a new cluster, and a rollback would lose its new writes.
  - id: record
    call: etcd.record-moves
    with: { plan: '${{ vars.plan }}', formerId: '${{ vars.restore.formerId }}' }
  - id: counted # Clients may be writing already, so use the initial revision. Older etcdutl cannot bump revisions.
    uses: etcd.keys.count
    with:
      revision: >-
        ${{ vars.restore.revision +
        (steps.up.revision >= vars.restore.revision + vars.restore.bumpBy ? vars.restore.bumpBy : 0) }}
  - name: the restored keys match the snapshot
    assert:
      - that: vars.restore.keys.size() == 0 || steps.counted.keys in vars.restore.keys
        else: The snapshot has ${{ vars.restore.keys[0] }} keys, but the cluster has ${{ steps.counted.keys }}.
  - set: { alarm: '' }
  - id: space # Alarms are restored with the snapshot. Writes are blocked anyway, so defragmenting costs little.
    name: reclaim space to clear the snapshot's NOSPACE alarm
    if: steps.up.alarms.size() > 0
    steps:
      - forEach: vars.plan.seats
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
  - id: resumed
    call: etcd.resume-clients
    with:
      decision: ${{ inputs.decision }}
      stoppedAt: '${{ inputs.planned.survey.lost ? vars.restore.replaced.beganAt : steps.timeline.beganAt }}'
  - set: { encrypted: '' }
  - if: inputs.decision.source.kind == "survivor"
    steps:
      - id: sealed
        call: etcd.encrypt-survivor
        with: { hosts: '${{ [inputs.decision.restore.host] }}' }
      - set: { encrypted: '${{ steps.sealed.path }}' }
  - id: finished
    uses: recover.revise
    with:
      decision: ${{ inputs.decision }}
      saved: ${{ vars.saved }}
      restored:
        alarm: ${{ vars.alarm }}
        backup: ${{ steps.resumed.backup }}
        backupHost: ${{ steps.resumed.backupHost }}
        patroni: ${{ steps.resumed.patroni }}
        patroniAdvice: ${{ steps.resumed.patroniAdvice }}
        encrypted: ${{ vars.encrypted }}
outputs: ${{ steps.finished }}
