# yaml-language-server: $schema=../../docs/runbook.schema.json
part: 1
name: etcd.can-stop
description: Ends the run if a kubelet runs etcd and the inventory names another service manager.
inputs:
  cluster: { type: cluster }
  hosts: { type: list }
checks:
  - id: services
    forEach: inputs.hosts
    as: host
    maxParallel: 10
    steps:
      - name: check that etcd on ${{ host }} can be stopped
        uses: service.status
        with:
          host: ${{ host }}
