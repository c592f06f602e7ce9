# yaml-language-server: $schema=../../docs/runbook.schema.json
part: 1
name: kubernetes.start-control-plane
description: Starts the control plane after a restore of its etcd, and finds out which objects and pods it has lost.
inputs:
  cluster: { type: cluster }
  before: { type: output, of: kubernetes.inspect }
  revision: { type: integer, description: The last revision that the restore has kept }
  stable: { type: duration }
with:
  host: ${{ host }}
  hosts: ${{ inputs.before.planes }}
steps:
  - id: running # Kubelets end unknown pods once they reach an API server, so this is the last moment to see them.
    uses: kubernetes.pods
  - id: startServers
    call: kubernetes.start-everywhere
    with: { what: the API server, components: [kube-apiserver] }
  - id: ready
    name: the API servers are ready
    gate: kubernetes.inspect
    until: gate.apiServersReady && !gate.unreachable.exists(h, h in inputs.before.planes)
    timeout: 10m
    else: >-
      etcd is restored, but not every API server is known to be ready. See its log on the host: crictl logs, or
      /var/log/pods.
  - id: startControllers # Each of them begins with an empty memory.
    call: kubernetes.start-everywhere
    with: { what: controllers and scheduler, components: [kube-controller-manager, kube-scheduler] }
  - id: kubelets
    forEach: inputs.before.kubelets
    as: host
    steps:
      - uses: kubernetes.kubelet.restart
  - id: complete
    name: the control plane is complete, and stays so
    gate: kubernetes.inspect
    until: gate.complete && !gate.unreachable.exists(h, h in inputs.before.planes)
    stable: ${{ inputs.stable }}
    timeout: 10m
    else: The API servers were ready, but the control plane is not known to be complete.
  - id: lost # The control plane works again, so the report can take its time.
    uses: kubernetes.lost
    with:
      revision: ${{ inputs.revision }}
  - id: unknown
    uses: kubernetes.pods.unknown
    with:
      host: ${{ steps.complete.hosts.filter(h, h.ready)[0].host }}
      pods: ${{ steps.running.pods }}
      looked: ${{ steps.running.nodes }}
      lost: ${{ inputs.before.unreachable }}
outputs:
  running: ${{ steps.running }}
  complete: ${{ steps.complete }}
  lost: ${{ steps.lost }}
  unknown: ${{ steps.unknown }}
