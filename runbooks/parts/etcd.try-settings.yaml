# yaml-language-server: $schema=../../docs/runbook.schema.json
part: 1
name: etcd.try-settings
internal: true
description: Copies new certificates to a host and tests its new configuration with a throwaway etcd.
inputs:
  cluster: { type: cluster }
  host: { type: host }
  settings: { type: map }
  certificates: { type: string, description: Certificate directory on the worker machine. Empty if there is none }
with:
  host: ${{ inputs.host }}
  directory: ${{ inputs.certificates }}
steps:
  - if: inputs.certificates != ""
    uses: etcd.certificates.stage
    with:
      settings: ${{ inputs.settings }}
    undo:
      - uses: etcd.certificates.restore
        with:
          settings: ${{ inputs.settings }}
  - uses: etcd.settings.try
    with:
      settings: ${{ inputs.settings }}
