# yaml-language-server: $schema=../../docs/runbook.schema.json
part: 1
name: etcd.can-stop
internal: true
description: >-
  Checks that the cluster can tolerate losing a member and that the run is able to stop every member. Returns the
  outputs of etcd.inspect.
inputs:
  cluster: { type: cluster }
  maxLag: { type: integer }
checks:
  - id: before
    call: etcd.can-spare
    with:
      maxLag: ${{ inputs.maxLag }}
  - id: services # Stops the run if a kubelet manages etcd but the inventory specifies another service manager.
    forEach: steps.before.members.sortedBy(m, m.name).map(m, m.host)
    as: host
    maxParallel: 10
    steps:
      - name: check that etcd on ${{ host }} can be stopped
        uses: service.status
        with:
          host: ${{ host }}
outputs: ${{ steps.before }}
