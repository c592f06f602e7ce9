# yaml-language-server: $schema=../../docs/runbook.schema.json
part: 1
name: kubernetes.start-control-plane
internal: true
description: Starts the control plane after an etcd restore and finds the objects and pods that were lost.
inputs:
  cluster: { type: cluster }
  hosts: { type: list, description: The hosts to start it on }
  kubelets: { type: list, description: The hosts whose kubelet to restart }
  unreachable: { type: list, description: The hosts that could not be reached }
  revision: { type: integer, description: The last revision that the restore preserved }
  stable: { type: duration }
with:
  host: ${{ host }}
  hosts: ${{ inputs.hosts }}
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
    until: >- # Hosts that cannot be reached do not hold up the others.
      gate.hosts.exists(h, h.ready) && gate.hosts.all(h, !(h.host in inputs.hosts) || h.ready ||
      !("kube-apiserver" in h.runs + h.waits))
    timeout: 10m
    else: >-
      etcd was restored, but not every API server is confirmed ready. Check the API server logs on the hosts, with
      crictl logs or in /var/log/pods.
  - id: startControllers # They start with empty caches.
    call: kubernetes.start-everywhere
    with: { what: controllers and scheduler, components: [kube-controller-manager, kube-scheduler] }
  - id: kubelets
    forEach: inputs.kubelets
    as: host
    steps:
      - { uses: kubernetes.kubelet.restart, skippable: true }
  - id: complete
    name: the control plane is fully running and stable
    gate: kubernetes.inspect
    until: >-
      gate.hosts.exists(h, h.ready) && gate.hosts.all(h, !(h.host in inputs.hosts) || h.waits.size() == 0 &&
      (h.ready || !("kube-apiserver" in h.runs)))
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
      lost: ${{ inputs.unreachable }}
outputs:
  lostObjects: ${{ steps.lost.objects }}
  moreObjects: ${{ steps.lost.more }}
  revivedObjects: ${{ steps.lost.revived }}
  moreRevived: ${{ steps.lost.moreRevived }}
  formerData: ${{ steps.lost.from }}
  unknownPods: ${{ steps.unknown.pods }}
  otherNodes: '${{ steps.unknown.why == "" ? steps.unknown.nodes : ["(unknown)"] }}'
  apiServers: ${{ steps.complete.hosts.map(h, h.ready, h.host) }}
  notKnown: >-
    ${{ (steps.running.unknown + [steps.lost.why, steps.unknown.why, inputs.unreachable.size() == 0 ? '' :
    'More may have been lost: the data on ' + inputs.unreachable.join(', ') + ' could not be read.'])
    .filter(why, why != '') }}
