# yaml-language-server: $schema=../docs/runbook.schema.json
runbook: 1
name: etcd-after-change
title: Tell all that depends on the membership who the members are now
description: |
  The last step of every runbook that changes which members there are or where they run, and a runbook of its
  own for when something around the cluster was changed by hand. Each step works out the endpoints from the
  membership as the quorum sees it at that moment, writes only what it owns, keeps the former file beside it
  and has it loaded; it does nothing where all is right, and nothing at all where the inventory names nothing
  under `after`. To take it back, undo the change of the membership and run it again.

inputs:
  cluster:
    type: cluster
    description: The cluster whose membership has changed

cluster: ${{ inputs.cluster }}

steps:
  # First the ways, then the names, then those who use them. One that fails can be passed over: the cluster
  # itself is well, and what is left can be done by running this again.
  - id: firewall
    uses: firewall.ports
    with: { cluster: '${{ inputs.cluster }}' }
    skippable: true

  - id: names
    uses: hosts.file
    with: { cluster: '${{ inputs.cluster }}' }
    skippable: true

  - id: balancer
    uses: haproxy.backends
    with: { cluster: '${{ inputs.cluster }}' }
    skippable: true

  - id: apiServers
    uses: kube.apiserver
    with: { cluster: '${{ inputs.cluster }}' }
    skippable: true

  - id: monitoring
    uses: prometheus.targets
    with: { cluster: '${{ inputs.cluster }}' }
    skippable: true
