# yaml-language-server: $schema=../../docs/runbook.schema.json
part: 1
name: kubernetes.stop-control-plane
internal: true
description: Stops the control plane on all of its hosts. A rollback starts the control plane again.
inputs:
  cluster: { type: cluster }
  hosts: { type: list }
with:
  hosts: ${{ inputs.hosts }}
steps: # Stop the controllers first. They would mark nodes as dead and evict pods if only some API servers were up.
  - id: stopControllers
    call: kubernetes.stop-everywhere
    with: { what: controllers and scheduler, components: [kube-controller-manager, kube-scheduler] }
  - id: stopServers
    call: kubernetes.stop-everywhere
    with: { what: the API server, components: [kube-apiserver] }
