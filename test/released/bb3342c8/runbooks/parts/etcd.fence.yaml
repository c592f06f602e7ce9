# yaml-language-server: $schema=../../docs/runbook.schema.json
part: 1
name: etcd.fence
description: Stops etcd in a cluster without quorum, and keeps it from starting. A rollback takes both back.
inputs:
  cluster: { type: cluster }
  host: { type: host }
  service: { type: string, description: 'The state of its etcd, as recover.survey found it' }
  acknowledged: { type: list, description: Hosts that a person confirms are off }
with:
  host: ${{ inputs.host }}
steps:
  - id: stop
    uses: service.stop
    undo:
      - if: inputs.service == "running"
        uses: service.start
        with:
          acknowledgeUnreachable: ${{ inputs.acknowledged }}
  - id: disable
    uses: service.disable
    undo: service.enable
