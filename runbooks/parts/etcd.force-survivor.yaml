# yaml-language-server: $schema=../../docs/runbook.schema.json
part: 1
name: etcd.force-survivor
internal: true
description: >-
  Turns a survivor's own data into a single-member cluster with the same IDs, and adds the other members back. Returns
  the decision.
inputs:
  cluster: { type: cluster }
  decision: { type: output, of: recover.revise }
  stable: { type: duration }
with:
  decision: ${{ vars.decision }}
  host: ${{ vars.decision.restore.host }}
  member: ${{ vars.decision.result.member }}
steps:
  - set: { decision: '${{ inputs.decision }}' }
  - id: first # If the policy would ask about the preparation, ask about the whole recovery instead.
    steps:
      - call: etcd.ask-recovery
        with:
          decision: ${{ inputs.decision }}
          whenRequired: >-
            ${{ inputs.decision.question.asksFirst ? "" : inputs.decision.stopsFirst ? "disruption" : "change" }}
  - { id: survivor, call: etcd.read-members }
  - set: { decision: '${{ steps.survivor }}', leases: '${{ steps.survivor.restore.replaced }}' }
  - if: vars.decision.restore.replacesLeases
    steps:
      - id: leases
        name: count the leased keys
        uses: leases.replace
        with:
          path: ${{ vars.decision.restore.path }}
          revision: ${{ vars.decision.result.revision }}
          hosts: []
          patroni: ${{ inputs.decision.progress.plan.patroni }}
      - id: counted
        uses: recover.revise
        with: { replaced: '${{ steps.leases }}' }
      - set: { decision: '${{ steps.counted }}' }
  - call: etcd.ask-recovery
  - if: inputs.decision.survey.controlPlane.planes.size() > 0
    call: kubernetes.stop-control-plane
    with: { hosts: '${{ inputs.decision.survey.controlPlane.planes }}' }
  - id: others
    name: for each host
    forEach: vars.decision.survey.hosts.filter(h, h.host != vars.decision.restore.host && h.data == "there")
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
      loss: ${{ vars.decision.restore.harm }}
      acknowledgeUnreachable: ${{ inputs.decision.request.acknowledgeUnreachable }}
    noReturn: >-
      ${{ vars.decision.result.member }} now forms a single-member cluster. A copy of its old data is kept next to the data
      directory.
  - name: the survivor's data matches the tested copy
    assert:
      - that: steps.force.revision == vars.decision.result.revision && steps.force.keys == vars.decision.result.keys
        else: >-
          ${{ vars.decision.result.member }} started with revision ${{ steps.force.revision }} and ${{ steps.force.keys }} keys, but
          its copy had ${{ vars.decision.result.revision }} and ${{ vars.decision.result.keys }}. The old data is kept in
          ${{ steps.force.kept }}.
  - if: vars.decision.restore.replacesLeases
    steps:
      - id: inPlace
        uses: survivor.leases
        with: { loss: '${{ vars.decision.restore.harm }}', patroni: '${{ inputs.decision.progress.plan.patroni }}' }
      - set: { leases: '${{ steps.inPlace }}' }
  - uses: etcd.config.write
    with:
      from: ${{ vars.decision.restore.host }}
      initialCluster: ${{ steps.force.peerUrls.map(url, vars.decision.result.member + '=' + url).join(',') }}
      state: existing
      settings: { force-new-cluster: '' } # Otherwise etcd would create a new cluster at every start.
  - uses: timeline.begin
    with:
      hosts: ${{ [vars.decision.restore.host] }}
      branch: ${{ vars.decision.restore.branch }}
  - uses: service.enable
  - uses: service.start
    with:
      acknowledgeUnreachable: ${{ inputs.decision.request.acknowledgeUnreachable }}
  - id: alone
    name: ${{ vars.decision.result.member }} is serving as a single-member cluster
    gate: etcd.inspect
    with: { hash: false }
    until: >-
      gate.voters == 1 && gate.leader == vars.decision.result.member && gate.byName[vars.decision.result.member].healthy &&
      gate.byName[vars.decision.result.member].peerHost == vars.decision.restore.host && gate.revision >= vars.decision.result.revision
    stable: ${{ inputs.stable }}
    every: 200ms
  - id: gone
    name: for each host
    forEach: vars.decision.survey.hosts.filter(h, h.member != "" && h.host != vars.decision.restore.host)
    as: other
    steps:
      - uses: inventory.remove
        with:
          member: ${{ other.member }}
          keepHost: ${{ other.reachable }}
  - id: locks
    call: etcd.release-locks
    with: { replaced: '${{ vars.leases }}', stoppedAt: '${{ vars.decision.restore.replaced.beganAt }}' }
  - call: etcd.try-backup
  - id: grow # Members join as learners, because a second voting member would block all writes until it starts.
    name: for each member
    forEach: inputs.decision.progress.plan.seats.filter(s, s.former != vars.decision.result.member)
    as: seat
    steps:
      - call: etcd-add-member
        with:
          name: ${{ seat.member }}
          to: ${{ seat.host }}
          backup: false
          stable: ${{ inputs.stable }}
  - uses: etcd.probe.write
  - { id: saved, call: etcd.try-backup }
  - call: etcd-after-change
  - id: sealed
    call: etcd.encrypt-survivor
    with: { hosts: '${{ [vars.decision.restore.host] }}' }
  - id: finished
    uses: recover.revise
    with:
      restored:
        alarm: ''
        backup: ${{ steps.saved.path }}
        backupHost: ${{ steps.saved.host }}
        patroni: ${{ steps.locks.outcomes }}
        patroniAdvice: ${{ steps.locks.advice }}
        encrypted: ${{ steps.sealed.path }}
outputs: ${{ steps.finished }}
