# yaml-language-server: $schema=../docs/runbook.schema.json
runbook: 1
name: etcd-renew-certificates
title: Replace the certificates of every member without a restart
situation: Certificates are expiring or have expired
description: |
  Use this for certificates that are about to expire or have expired. Members with expired certificates cannot connect
  to each other, so the cluster can lose quorum even though its data is intact. etcd reloads its certificate for every
  connection, so the run does not stop any member and does not need quorum. The new certificates must be signed by a CA
  that the members already trust. To change the CA, run etcd-reconfigure three times: first with a bundle of both CAs,
  then with the new certificates, and finally with only the new CA.
inputs:
  cluster: { type: cluster, description: The cluster whose certificates to replace }
  certificates:
    type: string
    description: >-
      Directory on the worker machine with one subdirectory per host. Each file must have the same name as the file it
      replaces
  stable: { type: duration, default: 5s, description: How long the members must stay healthy with the new certificates }
with:
  host: ${{ member.host }}
  directory: ${{ inputs.certificates }}

checks:
  - id: plan
    uses: etcd.reconfigure.check
    with:
      certificates: ${{ inputs.certificates }}
    else: These certificates cannot be used

steps:
  - id: bring
    name: copy the certificates to every host
    forEach: steps.plan.order
    as: member
    steps:
      - uses: etcd.certificates.stage
        onFailure: rollback
        undo: etcd.certificates.restore
  - id: put
    name: install the new certificates
    forEach: steps.plan.order
    as: member
    steps:
      - uses: etcd.certificates.put
  - id: after
    name: every member is healthy with its new certificate
    gate: etcd.inspect
    with: { hash: false }
    until: gate.healthy
    stable: ${{ inputs.stable }}
    every: 500ms
    timeout: 2m
    else: The new certificates are installed, but a member is unhealthy. Start any stopped members, then retry.

outputs:
  summary: >-
    The new certificates are in place on ${{ steps.plan.order.map(m, m.name).join(", ") }}.
  members: ${{ steps.plan.order.map(m, m.name) }}
  warnings: ${{ steps.plan.warnings }}
  leader: ${{ steps.after.leader }}
