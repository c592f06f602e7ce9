# yaml-language-server: $schema=../../docs/runbook.schema.json
part: 1
name: etcd.try-backup
description: Takes a backup, and only tells people if that fails. Its outputs are empty then.
inputs:
  cluster: { type: cluster }
steps:
  - set: { path: '', host: '' }
  - id: saved # The host of the backups may be among the lost ones.
    steps:
      - id: backup
        uses: etcd.backup
        with: { onSpare: true }
      - set:
          path: ${{ steps.backup.path }}
          host: ${{ steps.backup.host }}
    rescue:
      - notify:
          message: '${{ inputs.cluster }} has no backup yet: ${{ failure.message }} Repair that, then run etcd-backup.'
outputs:
  path: ${{ vars.path }}
  host: ${{ vars.host }}
