# yaml-language-server: $schema=../../docs/runbook.schema.json
part: 1
name: kubernetes.start-control-plane
internal: true
description: Starts the control plane after an etcd restore and finds the objects and pods that were lost.
inputs:
  cluster: { type: cluster }
  before: { type: output, of: kubernetes.inspect }
  revision: { type: integer, description: The last revision that the restore preserved }
  stable: { type: duration }
with:
  host: ${{ host }}
  hosts: ${{ inputs.before.planes }}
steps:
  # Kubelets terminate unknown pods once they reach an API server, so this is the last chance to list them.
  - id: running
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
      etcd was restored, but not every API server is confirmed ready. Check the API server logs on the hosts, with
      crictl logs or in /var/log/pods.
  - id: startControllers # They start with empty caches.
    call: kubernetes.start-everywhere
    with: { what: controllers and scheduler, components: [kube-controller-manager, kube-scheduler] }
  - id: kubelets
    forEach: inputs.before.kubelets
    as: host
    steps:
      - uses: kubernetes.kubelet.restart
  - id: complete
    name: the control plane is fully running and stable
    gate: kubernetes.inspect
    until: gate.complete && !gate.unreachable.exists(h, h in inputs.before.planes)
    stable: ${{ inputs.stable }}
    timeout: 10m
    else: The API servers became ready, but not all control plane components are confirmed to be running.
  - id: lost # The control plane is working again, so this report is not time-critical.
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
