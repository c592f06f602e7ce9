# yaml-language-server: $schema=../../docs/runbook.schema.json
part: 1
name: etcd.fence
internal: true
description: Stops every reachable old member and prevents it from starting. A rollback undoes both, but keeps earlier fences.
inputs:
  cluster: { type: cluster }
  choice: { type: output, of: recover.choose }
  plan: { type: output, of: recover.plan }
with:
  host: ${{ node.host }}
steps:
  - id: fence # A member left running without quorum could crash or join the new cluster.
    forEach: inputs.choice.survey.hosts.filter(h, h.host in inputs.choice.oldHosts + inputs.plan.hosts)
    as: node
    maxParallel: 10
    steps:
      - id: stop
        uses: service.stop
        undo:
          - if: node.service == "running" && inputs.choice.survey.lost # Otherwise etcd-stop-cluster starts them.
            uses: service.start
            with:
              acknowledgeUnreachable: ${{ inputs.choice.acknowledgeUnreachable }}
      - id: disable
        uses: service.disable
        undo:
          - if: node.host in inputs.choice.oldHosts && !has(node.fenced) # A spare would start without data at boot.
            uses: service.enable
