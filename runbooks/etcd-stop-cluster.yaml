# yaml-language-server: $schema=../docs/runbook.schema.json
runbook: 1
name: etcd-stop-cluster
title: Take a backup, and stop all members
situation: Data was deleted or spoilt by mistake
description: |
  The run asks, takes a backup, and stops all members of a healthy cluster at the same time. The cluster then serves
  nobody until etcd-recover starts its members again. etcd-restore-to-time calls this runbook.
inputs:
  cluster: { type: cluster, description: The cluster to stop }
  approved: { type: boolean, default: false, description: 'The outage was approved, such as in etcd-restore-to-time' }
with:
  hosts: ${{ steps.before.members.map(m, m.host) }}

checks:
  - id: before
    uses: etcd.inspect
    with: { tolerate: [NOSPACE] }
    else: Only a healthy cluster is stopped as a whole

steps:
  - id: consent
    name: ${{ inputs.cluster }} does not answer until it is started again
    onFailure: fail
    approve:
      inAdvance: inputs.approved
      covers: { harm: outage }
      message: '**All members of ${{ inputs.cluster }} will be stopped**, after a backup. No data is lost. etcd-recover starts them again.'
  - id: backup
    name: take a backup of the present
    uses: etcd.backup
    with: { onSpare: true, orOnMember: true }
  - id: stop
    uses: service.stopTogether
    with: { outage: true }
    undo: service.startTogether

outputs:
  backupHost: ${{ steps.backup.host }}
  backup: ${{ steps.backup.path }}
  revision: ${{ steps.backup.revision }}
