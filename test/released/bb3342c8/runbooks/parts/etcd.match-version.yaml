# yaml-language-server: $schema=../../docs/runbook.schema.json
part: 1
name: etcd.match-version
description: Gives a spare the version of etcd that the members run. A rollback brings back its own.
inputs:
  cluster: { type: cluster }
  host: { type: host }
  from: { type: host, description: The host of a member }
steps:
  - name: "${{ inputs.host }}: give it the members' version of etcd"
    uses: etcd.binary.match
    with:
      host: ${{ inputs.host }}
      from: ${{ inputs.from }}
    undo:
      - uses: etcd.binary.restore
        skippable: true
