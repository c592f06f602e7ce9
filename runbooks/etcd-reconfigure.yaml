# yaml-language-server: $schema=../docs/runbook.schema.json
runbook: 1
name: etcd-reconfigure
title: Change settings or certificates of every member, one at a time, the leader last
situation: Other settings, or a restart
description: |
  The run can change quota, compaction, timeouts, logging, feature gates, and the certificates for clients and peers.
  Before it stops the first member, a throw-away etcd on every host tries the new settings. The run also compares new
  certificates with the present ones, so that all members trust each other at every moment. The former configuration and
  certificates stay beside the new ones, and a rollback restores them. A cluster of one member is down during the
  restart, so the run asks first.
inputs:
  cluster: { type: cluster, description: The cluster to change }
  settings:
    type: list
    default: []
    description: >-
      Settings as FLAG=VALUE with the flag names of etcd, such as quota-backend-bytes=8589934592. A value may have
      commas. FLAG= removes a setting
  certificates:
    type: string
    default: ''
    description: >-
      Directory on the worker's machine with one subdirectory for each host. The files have the names of those they
      replace
  backup: { type: boolean, default: true, description: Take a verified backup first }
  soak: { type: duration, default: 5s, description: How long a member must stay healthy before the next one's turn }
  maxLag: { type: integer, default: 100, min: 1, description: How many log entries a healthy member may be behind }
with:
  member: ${{ member.name }}
  host: ${{ member.host }}
  alone: ${{ steps.before.voters == 1 }}
  id: ${{ member.id }}
  clusterId: ${{ steps.before.clusterId }}
  soak: ${{ inputs.soak }}
  maxLag: ${{ inputs.maxLag }}
  settings: ${{ steps.plan.settings }}
  certificates: ${{ inputs.certificates }}

checks:
  - id: before
    call: etcd.can-spare
  - id: plan
    uses: etcd.reconfigure.check
    with:
      settings: ${{ inputs.settings }}
      certificates: ${{ inputs.certificates }}
    else: The settings of ${{ inputs.cluster }} cannot be changed

steps:
  - phase: Try the settings on every host
  - if: steps.before.voters == 1
    call: etcd.ask-outage
    with: { question: 'Change it now?' }
  - if: inputs.backup
    uses: etcd.backup
    with: { onSpare: true }
    onFailure: fail
  - id: trials # Every host tries the settings first, so that a problem shows before any member is stopped.
    forEach: steps.plan.order
    as: member
    steps:
      - call: etcd.try-settings
        onFailure: rollback

  - phase: Change one member at a time
  - id: members
    forEach: steps.plan.order
    as: member
    steps:
      - call: etcd.hand-over
      - call: etcd.stop
        with:
          settings: ${{ steps.plan.settings }}
          newCertificates: ${{ inputs.certificates != "" }}
      - if: inputs.certificates != ""
        call: etcd.put-certificates
      - id: configuration
        if: inputs.settings.size() > 0
        uses: etcd.config.set
        undo: etcd.config.restore
      - call: etcd.start
      - call: etcd.healthy-again
  - call: etcd.same-data

outputs:
  settings: ${{ steps.plan.settings }}
  certificates: ${{ inputs.certificates }}
  members: ${{ steps.plan.order.map(m, m.name) }}
  warnings: ${{ steps.plan.warnings }}
