# yaml-language-server: $schema=../../docs/runbook.schema.json
part: 1
name: etcd.note-address
internal: true
description: Records the new address of a host in the inventory. A rollback restores the old one.
inputs:
  cluster: { type: cluster }
  host: { type: host }
  address: { type: string }
  former: { type: string }
steps:
  - id: record
    uses: inventory.address
    with:
      host: ${{ inputs.host }}
      address: ${{ inputs.address }}
    undo:
      - uses: inventory.address
        with:
          address: ${{ inputs.former }}
