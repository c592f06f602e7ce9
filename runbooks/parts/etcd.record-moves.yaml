# yaml-language-server: $schema=../../docs/runbook.schema.json
part: 1
name: etcd.record-moves
internal: true
description: Records in the inventory the members that a restore has put on spares or left without a host.
inputs:
  cluster: { type: cluster }
  plan: { type: output, of: recover.plan }
  formerId: { type: string }
steps:
  - forEach: inputs.plan.moves
    as: node
    steps:
      - name: >-
          inventory: ${{ node.former }} ${{ node.host == "" ? "has left" : "is on " + node.host }}
        uses: inventory.remove
        with:
          member: ${{ node.former }}
          keepHost: false
          formerId: ${{ inputs.formerId }}
          successor: { member: '${{ node.member }}', host: '${{ node.host }}' }
  - if: inputs.plan.endpointsBefore != inputs.plan.endpoints
    notify:
      message: >-
        The client endpoints of ${{ inputs.cluster }} have changed from ${{ inputs.plan.endpointsBefore.join(',') }} to
        ${{ inputs.plan.endpoints.join(',') }}. Update your clients.
