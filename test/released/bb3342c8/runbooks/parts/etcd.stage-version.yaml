# yaml-language-server: $schema=../../docs/runbook.schema.json
part: 1
name: etcd.stage-version
description: Takes a backup, and installs a version beside the running one. Its outputs are those of etcd.backup.
inputs:
  cluster: { type: cluster }
  version: { type: string }
steps:
  # Every host gets the program first, so that a problem shows while all members still run their version.
  - name: take a backup and install ${{ inputs.version }} beside the running version
    parallel:
      - id: backup
        uses: etcd.backup
        with: { onSpare: true }
      - id: stage
        uses: etcd.binary.stage
        with:
          version: ${{ inputs.version }}
outputs: ${{ steps.backup }}
