# yaml-language-server: $schema=../../docs/runbook.schema.json
part: 1
name: etcd.leave-host
internal: true
description: Fences the old host of a stopped member and gives the other members its new address.
inputs:
  cluster: { type: cluster }
  member: { type: member }
  from: { type: host }
  to: { type: host }
  peerUrls: { type: list, description: "The member's old peer URLs, for a rollback" }
steps:
  - id: fence
    name: '${{ inputs.member }}: fence etcd on ${{ inputs.from }}'
    uses: service.disable
    with:
      host: ${{ inputs.from }}
    undo: service.enable
  - name: the other members have quorum
    gate: etcd.inspect
    with: { hash: false }
    until: >-
      !gate.byName[inputs.member].reachable && gate.leader != "" &&
      gate.members.all(m, m.name == inputs.member || m.healthy)
    every: 200ms
    timeout: 1m
    else: >-
      ${{ inputs.member }} must be stopped, and all other members healthy. If ${{ inputs.from }} has rebooted and started
      it again, roll back and start a new run.
  - id: address
    name: '${{ inputs.member }}: update its peer address'
    uses: etcd.member.update
    with:
      member: ${{ inputs.member }}
      host: ${{ inputs.to }}
    undo:
      - uses: etcd.member.update
        with:
          host: ${{ inputs.from }}
          peerUrls: ${{ inputs.peerUrls }}
