# yaml-language-server: $schema=../docs/runbook.schema.json
runbook: 1
name: etcd-after-change
title: Update everything that depends on the list of members
situation: A run was interrupted
description: |
  Every runbook that adds, removes or moves members ends with this one. Run it yourself after a manual change to the
  firewall, hosts files, HAProxy, kube-apiserver or Prometheus. Each step reads the current members from the cluster and
  updates only its own entries. It keeps the former file beside the new one and reloads the service. A step does nothing
  if its entries are right, or if the inventory has nothing for it under `after`. To undo the updates, undo the change
  of members and run this again.
inputs:
  cluster: { type: cluster, description: The cluster whose membership has changed }

steps:
  # The firewall comes first, then the names, then the clients that need both. A step that fails can be skipped, because
  # the cluster itself is healthy. A later run of this runbook repeats it.
  - id: firewall
    uses: firewall.ports
    skippable: true
  - id: names
    uses: hosts.file
    skippable: true
  - id: balancer
    uses: haproxy.backends
    skippable: true
  - id: apiServers
    uses: kube.apiserver
    skippable: true
  - id: monitoring
    uses: prometheus.targets
    rescue: # Clients do not need Prometheus, so a failure here sends a message and does not keep the cluster locked.
      - notify:
          message: >-
            Prometheus still has the old members of ${{ inputs.cluster }}: ${{ failure.message }} Fix that, then run
            etcd-after-change again.
