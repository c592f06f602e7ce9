# yaml-language-server: $schema=../../docs/runbook.schema.json
part: 1
name: etcd.put-certificates
internal: true
description: Installs the certificates that etcd.try-settings copied to the host.
inputs:
  cluster: { type: cluster }
  host: { type: host }
  settings: { type: map }
steps:
  - id: certificates
    uses: etcd.certificates.put
    with:
      host: ${{ inputs.host }}
      settings: ${{ inputs.settings }}
    undo:
      - uses: etcd.certificates.restore
        with:
          settings: ${{ inputs.settings }}
