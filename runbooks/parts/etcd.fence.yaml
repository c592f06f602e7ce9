# yaml-language-server: $schema=../../docs/runbook.schema.json
part: 1
name: etcd.fence
description: Stops every old member that can be reached, and keeps it from starting. A rollback takes both back.
inputs:
  cluster: { type: cluster }
  choice: { type: output, of: recover.choose }
  plan: { type: output, of: recover.plan }
with:
  host: ${{ old.host }}
steps:
  - id: fence # A member that runs without a quorum could crash, or join the new cluster.
    forEach: inputs.choice.survey.hosts.filter(h, h.host in inputs.choice.oldHosts + inputs.plan.hosts)
    as: old
    maxParallel: 10
    steps:
      - id: stop
        uses: service.stop
        undo:
          - if: old.service == "running" && inputs.choice.survey.lost # Else etcd-stop-cluster starts them together.
            uses: service.start
            with:
              acknowledgeUnreachable: ${{ inputs.choice.acknowledgeUnreachable }}
      - id: disable
        uses: service.disable
        undo: service.enable
