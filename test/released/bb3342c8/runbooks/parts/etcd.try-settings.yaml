# yaml-language-server: $schema=../../docs/runbook.schema.json
part: 1
name: etcd.try-settings
description: Brings new certificates to a host, and tries its new settings with a throw-away etcd.
inputs:
  cluster: { type: cluster }
  host: { type: host }
  settings: { type: map }
  certificates: { type: string, description: "Directory on the worker's machine, or empty" }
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
