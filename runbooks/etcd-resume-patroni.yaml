# yaml-language-server: $schema=../docs/runbook.schema.json
runbook: 1
name: etcd-resume-patroni
title: Give Patroni a primary after a restore
situation: A run was interrupted
listed: diagnosis
description: |
  A restore keeps Patroni on hold if it cannot tell which PostgreSQL server has all rows, or whether the site is a
  standby cluster. Start the missing servers, then run this to compare them again. If a server is gone for good, name the
  primary. The run then asks for approval, because rows that only other servers have will be lost, and that server's
  configuration becomes the cluster's.
inputs:
  cluster: { type: cluster, description: The etcd cluster that was restored }
  scope: { type: string, default: '', max: 300, description: 'The Patroni cluster. Default: all that are on hold' }
  primary: { type: string, default: '', max: 300, description: 'The server to promote. Default: the one with all rows' }

checks:
  - id: holds
    uses: patroni.holds
    with: { scope: '${{ inputs.scope }}', primary: '${{ inputs.primary }}' }
    else: Patroni cannot be resumed

steps:
  - id: consent
    name: promote ${{ inputs.primary }}
    if: inputs.primary != ""
    approve:
      covers: { harm: data-loss, source: '${{ inputs.primary }}' }
      consequences:
        - { kind: problem, text: "${{ steps.holds.positions.join(' ') }}" }
        - { kind: warning, text: "${{ steps.holds.obstacles.join(' ') }}" }
        - { kind: change, text: "give Patroni's leader lock to ${{ inputs.primary }}." }
        - { kind: effect, text: "${{ steps.holds.sites.join(' ') }}" }
        - { kind: loss, text: 'any rows that ${{ inputs.primary }} lacks.' }
        - {
            kind: undo,
            text: Patroni may rewind the other servers. Copy their data directories first to keep those rows.,
          }
  - id: resumed
    uses: patroni.resume
    with: { scope: '${{ inputs.scope }}', primary: '${{ inputs.primary }}' }
  - name: every Patroni cluster has a primary
    onFailure: fail
    assert:
      - that: steps.resumed.advice.size() == 0
        else: ${{ steps.resumed.advice.join(' ') }}

outputs:
  summary: >-
    Patroni is no longer on hold in ${{ inputs.cluster }}.
  highlights: [patroni]
  patroni: ${{ steps.resumed.outcomes }}
