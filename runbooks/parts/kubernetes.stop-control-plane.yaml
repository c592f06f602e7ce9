# yaml-language-server: $schema=../../docs/runbook.schema.json
part: 1
name: kubernetes.stop-control-plane
description: Stops the control plane on all its hosts. A rollback starts it.
inputs:
  cluster: { type: cluster }
  hosts: { type: list }
with:
  hosts: ${{ inputs.hosts }}
steps: # Controllers stop first. With a part of the API servers, they would take nodes for dead and move their pods.
  - id: stopControllers
    call: kubernetes.stop-everywhere
    with: { what: controllers and scheduler, components: [kube-controller-manager, kube-scheduler] }
  - id: stopServers
    call: kubernetes.stop-everywhere
    with: { what: the API server, components: [kube-apiserver] }
