# yaml-language-server: $schema=../../runbook.schema.json
runbook: 1
name: restart-member
title: Restart one member after a second user approves
description: |
  The tutorial's example runbook. Unlike those in runbooks/, it runs no checks of its own before stopping etcd.
  It relies on the engine's guards and on the approver.

inputs:
  cluster: { type: cluster, description: The cluster }
  member: { type: member, description: The member to restart }

cluster: ${{ inputs.cluster }}

steps:
  - id: before
    name: inspect every member
    uses: etcd.inspect
    with: { cluster: '${{ inputs.cluster }}', hash: false }
    onFailure: fail

  - id: consent
    name: restart ${{ inputs.member }}
    approve:
      message: |
        Restart **${{ inputs.member }}** on ${{ steps.before.byName[inputs.member].host }}?
        ${{ steps.before.members.filter(m, m.healthy).size() }} of ${{ steps.before.members.size() }} members are healthy now.
      by: lead
      notRequester: true
      expires: 1h

  - id: stop
    name: '${{ inputs.member }}: stop etcd on ${{ steps.before.byName[inputs.member].host }}'
    uses: service.stop
    with: { cluster: '${{ inputs.cluster }}', host: '${{ steps.before.byName[inputs.member].host }}' }
    undo:
      - name: '${{ inputs.member }}: start etcd again'
        uses: service.start
        with: { cluster: '${{ inputs.cluster }}', host: '${{ steps.before.byName[inputs.member].host }}' }

  - id: start
    name: '${{ inputs.member }}: start etcd on ${{ steps.before.byName[inputs.member].host }}'
    uses: service.start
    with: { cluster: '${{ inputs.cluster }}', host: '${{ steps.before.byName[inputs.member].host }}' }

  - name: '${{ inputs.member }} is healthy again'
    gate: etcd.inspect
    with: { cluster: '${{ inputs.cluster }}', hash: false }
    until: gate.byName[inputs.member].healthy
    stable: 2s
    every: 500ms
    timeout: 2m
