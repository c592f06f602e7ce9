# yaml-language-server: $schema=../docs/runbook.schema.json
runbook: 1
name: etcd-stop-cluster
title: Take a backup and stop all members
situation: Data was deleted or corrupted by mistake
description: |
  After approval, the run takes a backup and stops all members of a healthy cluster at the same time. The cluster is
  then unavailable until etcd-recover starts its members again. etcd-restore-to-time calls this runbook.
inputs:
  cluster: { type: cluster, description: The cluster to stop }
  approved:
    { type: boolean, default: false, description: 'Approve the outage in advance, as etcd-restore-to-time does' }
with:
  hosts: ${{ steps.before.members.map(m, m.host) }}

checks:
  - id: before
    uses: etcd.inspect
    with: { tolerate: [NOSPACE] }
    else: The cluster must be healthy. To stop it anyway, use `quorate run etcd-force-stop -c ${{ inputs.cluster }}`

steps:
  - id: consent
    name: accept an outage of ${{ inputs.cluster }} until it is started again
    onFailure: fail
    approve:
      inAdvance: inputs.approved
      covers: { harm: outage }
      consequences:
        - { kind: change, text: 'back up ${{ inputs.cluster }} and stop it.' }
        - { kind: effect, text: 'All members of ${{ inputs.cluster }} will be stopped. No data will be lost.' }
        - { kind: undo, text: Use etcd-recover to start them again. }
  - id: backup
    name: back up the current state
    uses: etcd.backup
    with: { onSpare: true, orOnMember: true }
  - id: stop
    uses: service.stopTogether
    with: { outage: true }
    undo: service.startTogether

outputs:
  summary: >-
    ${{ inputs.cluster }} is stopped. Its state at revision ${{ steps.backup.revision }} is backed up in `${{
    steps.backup.host }}:${{ steps.backup.path }}`.
  backupHost: ${{ steps.backup.host }}
  backup: ${{ steps.backup.path }}
  revision: ${{ steps.backup.revision }}
  todo: >-
    ${{ ["Start it again: `quorate run etcd-recover -c " + inputs.cluster + "`"] }}
