# yaml-language-server: $schema=../../docs/runbook.schema.json
part: 1
name: etcd.fence-empty
internal: true
description: >-
  Fences the members that keep restarting without data. Once a peer stops or starts, they could form a cluster without
  any data, or vote for a stale member.
inputs:
  cluster: { type: cluster }
  decision: { type: output, of: recover.revise }
steps:
  - id: empty
    name: stop the members that keep restarting without data
    forEach: inputs.decision.survey.hosts.filter(h, h.service == "restarting" && h.clusterId == "" && h.data != "unknown")
    as: node
    steps:
      - uses: service.disable
        with: { host: '${{ node.host }}' }
        undo: [{ if: 'node.member != "" && !node.fenced', uses: service.enable }]
