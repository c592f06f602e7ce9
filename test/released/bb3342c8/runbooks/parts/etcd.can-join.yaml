# yaml-language-server: $schema=../../docs/runbook.schema.json
part: 1
name: etcd.can-join
description: Checks that a new member can run on a host.
inputs:
  cluster: { type: cluster }
  host: { type: host }
  model: { type: string, description: The member whose settings it gets }
  without: { type: list, description: Hosts that it need not reach }
  replacing: { type: boolean, default: false, description: The host is that of the member that it replaces }
checks:
  - id: check
    uses: etcd.destination.check
    with:
      member: ${{ inputs.model }}
      host: ${{ inputs.host }}
      joining: true
      matching: true
      replacing: ${{ inputs.replacing }}
      without: ${{ inputs.without }}
    else: No member can run on ${{ inputs.host }}
outputs: ${{ steps.check }}
