# yaml-language-server: $schema=../../docs/runbook.schema.json
part: 1
name: etcd.match-version
internal: true
description: Installs the members' etcd version on a spare. A rollback restores the previous version.
inputs:
  cluster: { type: cluster }
  host: { type: host }
  from: { type: host, description: The host of an existing member }
steps:
  - name: "${{ inputs.host }}: install the members' etcd version"
    uses: etcd.binary.match
    with:
      host: ${{ inputs.host }}
      from: ${{ inputs.from }}
    undo:
      - uses: etcd.binary.restore
        skippable: true
