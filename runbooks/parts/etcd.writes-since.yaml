# yaml-language-server: $schema=../../docs/runbook.schema.json
part: 1
name: etcd.writes-since
internal: true
description: Returns the output of keys.since, or null if the cluster does not serve the history of that revision.
inputs:
  cluster: { type: cluster }
  revision: { type: integer }
  isServed: { type: boolean }
steps:
  - end: the later writes cannot be counted
    if: '!inputs.isServed'
  - id: since
    uses: keys.since
    with: { revision: '${{ inputs.revision }}' }
outputs: ${{ steps.since }}
