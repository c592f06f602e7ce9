# yaml-language-server: $schema=../../docs/runbook.schema.json
part: 1
name: etcd.ask-failover
internal: true
description: Asks before the reboot of a host that has a Patroni primary. This cannot be approved in advance.
inputs:
  cluster: { type: cluster }
  host: { type: string }
steps:
  - id: primaries
    uses: patroni.inspect
    with: { rebooting: '${{ [inputs.host] }}' }
  - id: failover
    name: reboot the host of a PostgreSQL primary
    if: steps.primaries.consequences.size() > 0
    approve:
      consequences:
        - { kind: change, text: 'reboot ${{ inputs.host }}.' }
        - ${{ steps.primaries.consequences }}
        - { kind: effect, text: 'Approve after the switchover. Without it, writes stop until Patroni has failed over.' }
