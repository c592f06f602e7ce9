# yaml-language-server: $schema=../../docs/runbook.schema.json
part: 1
name: etcd.try-backup
internal: true
description: Takes a backup. If that fails, only sends a notification and returns empty outputs.
inputs:
  cluster: { type: cluster }
steps:
  - set: { path: '', host: '' }
  - id: saved # The backup host may be one of the lost hosts.
    steps:
      - id: backup
        uses: etcd.backup
        with: { onSpare: true }
      - set:
          path: ${{ steps.backup.path }}
          host: ${{ steps.backup.host }}
    rescue:
      - notify:
          message: '${{ inputs.cluster }} has no backup yet: ${{ failure.message }} Fix this, then run etcd-backup.'
outputs:
  path: ${{ vars.path }}
  host: ${{ vars.host }}
