# yaml-language-server: $schema=../../docs/runbook.schema.json
part: 1
name: etcd.certify-addresses
internal: true
description: Installs certificates on a host that cover both its old and its new address.
inputs:
  cluster: { type: cluster }
  host: { type: host }
  address: { type: string }
  former: { type: string }
  source: { type: string, description: '"given" (from the directory) or "signed" (on the host)' }
  directory: { type: string, description: Certificate directory on the worker machine. Empty if there is none }
with:
  host: ${{ inputs.host }}
  address: ${{ inputs.address }}
  former: ${{ inputs.former }}
  directory: ${{ inputs.directory }}
steps:
  - if: inputs.source == "given"
    uses: etcd.certificates.stage
    undo: etcd.certificates.restore
  - if: inputs.source == "signed"
    uses: etcd.certificates.sign
    undo: etcd.certificates.restore
  - uses: etcd.certificates.put
