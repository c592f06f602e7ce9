# yaml-language-server: $schema=../../docs/runbook.schema.json
part: 1
name: etcd.fence
internal: true
description: >-
  Backs up and stops whatever is serving. Then stops every reachable old member and prevents it from starting. A rollback
  undoes this, but keeps earlier fences.
inputs:
  cluster: { type: cluster }
  decision: { type: output, of: recover.revise }
steps:
  - set:
      saved: ${{ [""].take(0) }}
      hosts: >-
        ${{ inputs.decision.survey.hosts.filter(h,
        h.host in inputs.decision.restore.oldHosts + inputs.decision.progress.plan.hosts) }}
  - call: etcd.fence-empty
    with: { decision: '${{ inputs.decision }}' }
  - id: present
    if: inputs.decision.situation == "rollback"
    steps:
      - id: stopped
        call: etcd-stop-cluster
        with: { approved: true }
      - set: { saved: '${{ [steps.stopped.backupHost + ":" + steps.stopped.backup] }}' }
  - id: wrong
    if: inputs.decision.situation == "replace"
    steps:
      - { id: serving, call: etcd-force-stop }
      - set: { saved: '${{ steps.serving.backups }}' }
  - id: fence # A member left running without quorum could crash or join the new cluster.
    forEach: vars.hosts
    as: node
    maxParallel: 10
    with:
      host: ${{ node.host }}
    steps:
      - id: stop
        uses: service.stop
        undo:
          - if: node.service == "running" && inputs.decision.situation == "down"
            call: etcd.start-again
            with:
              member: ${{ node.member }}
              acknowledgeUnreachable: ${{ inputs.decision.request.acknowledgeUnreachable }}
      - id: disable
        uses: service.disable
        undo: # A member that a reboot has started must not meet the cluster that the rollback starts again.
          - if: node.service != "running" && inputs.decision.situation == "replace"
            uses: service.stop
          - if: node.host in inputs.decision.restore.oldHosts && !node.fenced # A spare would start without data at boot.
            uses: service.enable
      - if: inputs.decision.stopsFirst # A reboot before the fence starts etcd again, which locks its data.
        name: '${{ node.host }}: make sure that etcd has stayed stopped'
        uses: service.stop
outputs:
  saved: ${{ vars.saved }}
