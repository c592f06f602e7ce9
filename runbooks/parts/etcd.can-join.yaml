# yaml-language-server: $schema=../../docs/runbook.schema.json
part: 1
name: etcd.can-join
internal: true
description: Checks that a new member can run on a host.
inputs:
  cluster: { type: cluster }
  host: { type: host }
  model: { type: string, description: The member whose configuration to copy }
  without: { type: list, description: Hosts that the new member does not need to reach }
  replacing: { type: boolean, default: false, description: The host currently belongs to the member being replaced }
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
    else: Cannot run a member on ${{ inputs.host }}
outputs: ${{ steps.check }}
