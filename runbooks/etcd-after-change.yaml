# yaml-language-server: $schema=../docs/runbook.schema.json
runbook: 1
name: etcd-after-change
title: Update everything that depends on the member list
situation: A run was interrupted
listed: diagnosis
description: |
  Every runbook that adds, removes or moves members calls this one at the end. Run it yourself after a manual change to
  the firewall, hosts files, HAProxy, kube-apiserver, Patroni or Prometheus. Each step reads the current members from
  etcd, updates only its own entries, keeps a copy of the previous file and reloads the service. A step does nothing
  if its entries are up to date or if it is not configured under `after` in the inventory. To undo the updates, revert
  the membership change and run this runbook again.
inputs:
  cluster: { type: cluster, description: The cluster whose membership has changed }

steps:
  # Update the firewall first, then the host names, then the clients that depend on both. A failed step can be skipped
  # because the cluster itself is healthy. Running this runbook again retries it.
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
  - id: patroni
    uses: patroni.hosts
    skippable: true
  - id: monitoring
    uses: prometheus.targets
    rescue: # Clients do not depend on Prometheus, so send a notification instead of keeping the cluster locked.
      - notify:
          message: >-
            Prometheus still lists the old members of ${{ inputs.cluster }}: ${{ failure.message }} Fix the problem,
            then run etcd-after-change again.

outputs:
  summary: >-
    The services under `after` in the inventory now list the current members of ${{ inputs.cluster }}, unless their step
    was skipped or failed.
