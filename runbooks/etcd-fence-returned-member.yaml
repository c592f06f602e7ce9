# yaml-language-server: $schema=../docs/runbook.schema.json
runbook: 1
name: etcd-fence-returned-member
title: Fence an old member that has come back after a recovery
situation: A decommissioned host is back online
listed: diagnosis
description: |
  Workers start this runbook by themselves when a host that a recovery left out answers over SSH again. The approval of
  the recovery covers it, so such a run needs no rule in the policy, no further approval and no lock. It compares the
  newest keys of the old member with the recovered cluster, stops etcd on the host and prevents it from starting. The
  data stays in place, and the host stays under `leftOut` until `etcd-fence-returned` makes it a spare. The run is
  refused unless the approval named the host, its data is of the old cluster, and the recovered cluster has quorum.
inputs:
  cluster: { type: cluster, description: The recovered cluster }
  host: { type: host, description: The host that the recovery left out }

steps:
  - id: fence
    uses: service.fenceOldMember
    with:
      host: ${{ inputs.host }}
    onFailure: fail
  - set: { message: '' }
  - if: steps.fence.recovery != ""
    steps:
      - set:
          message: >-
            ${{ inputs.host }} came back with the old data of ${{ inputs.cluster }}. Its etcd is now stopped and fenced, as
            approved in ${{ steps.fence.recovery }}, and nothing was deleted. ${{ steps.fence.written }} To make it a
            spare: quorate run etcd-fence-returned -c ${{ inputs.cluster }}
      - notify: { message: '${{ vars.message }}' }

outputs:
  summary: >-
    ${{ vars.message != "" ? vars.message : inputs.host + " was already fenced." }}
  message: ${{ vars.message }} # Empty if the host was already fenced.
