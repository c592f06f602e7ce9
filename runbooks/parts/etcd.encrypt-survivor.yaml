# yaml-language-server: $schema=../../docs/runbook.schema.json
part: 1
name: etcd.encrypt-survivor
internal: true
description: Encrypts the survivor's snapshot if backups are encrypted. If that fails, only sends a notification.
inputs:
  cluster: { type: cluster }
  hosts: { type: list }
steps:
  - set: { path: '' }
  - id: sealing
    steps:
      - id: encrypted
        name: encrypt the survivor's snapshot, if backups are encrypted
        uses: survivor.encrypt
        with: { hosts: '${{ inputs.hosts }}' }
      - if: has(steps.encrypted.path)
        set: { path: '${{ steps.encrypted.path }}' }
    rescue:
      - notify:
          message: "The survivor's snapshot is not encrypted yet: ${{ failure.message }} The next backup tries again."
outputs:
  path: ${{ vars.path }}
