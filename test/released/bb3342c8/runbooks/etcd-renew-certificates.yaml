# yaml-language-server: $schema=../docs/runbook.schema.json
runbook: 1
name: etcd-renew-certificates
title: Replace the certificates of every member without a restart
situation: Certificates expire soon, or have expired
description: |
  Use this for certificates that expire soon or have expired. Members with expired certificates cannot connect to each
  other, so the cluster can lose its quorum although its data is intact. etcd reads its certificate again for every
  connection, so the run stops no member and needs no quorum. The new certificates must be signed by an authority that
  the members already trust. To change the authority, run etcd-reconfigure three times: with a file of both authorities,
  with the new certificates, and with the new authority alone.
inputs:
  cluster: { type: cluster, description: The cluster whose certificates are replaced }
  certificates:
    type: string
    description: >-
      Directory on the worker's machine with one subdirectory for each host. The files have the names of those they
      replace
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
    name: bring the certificates to every host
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
    else: The new certificates are in place, but a member is unhealthy. Start etcd where it does not run, then retry.

outputs:
  members: ${{ steps.plan.order.map(m, m.name) }}
  warnings: ${{ steps.plan.warnings }}
  leader: ${{ steps.after.leader }}
