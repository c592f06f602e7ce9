# yaml-language-server: $schema=../../docs/runbook.schema.json
part: 1
name: etcd.stage-version
internal: true
description: Takes a backup and installs a version alongside the running one. Returns the outputs of etcd.backup.
inputs:
  cluster: { type: cluster }
  version: { type: string }
steps:
  # Stage the binaries on every host first, to catch problems before any member changes version.
  - name: take a backup and stage the ${{ inputs.version }} binaries
    parallel:
      - id: backup
        uses: etcd.backup
        with: { onSpare: true }
      - id: stage
        uses: etcd.binary.stage
        with:
          version: ${{ inputs.version }}
outputs: ${{ steps.backup }}
