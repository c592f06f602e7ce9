# yaml-language-server: $schema=../../docs/runbook.schema.json
part: 1
name: etcd.can-stop
description: Checks that a member may stop, and that the run can stop each. Its outputs are those of etcd.inspect.
inputs:
  cluster: { type: cluster }
  maxLag: { type: integer }
checks:
  - id: before
    call: etcd.can-spare
    with:
      maxLag: ${{ inputs.maxLag }}
  - id: services # The run ends here if a kubelet runs etcd and the inventory names another service manager.
    forEach: steps.before.members.sortedBy(m, m.name).map(m, m.host)
    as: host
    maxParallel: 10
    steps:
      - name: check that etcd on ${{ host }} can be stopped
        uses: service.status
        with:
          host: ${{ host }}
outputs: ${{ steps.before }}
