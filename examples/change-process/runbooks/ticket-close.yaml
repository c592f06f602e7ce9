# yaml-language-server: $schema=../../../docs/runbook.schema.json
runbook: 1
name: ticket-close
title: Close a change ticket
description: An afterRun hook. There is no ticket if ticket-open was skipped, or if the cluster was down.
inputs:
  cluster: { type: cluster, description: The cluster }
  outcome: { type: string, description: How the run ended }
  ticket: { type: string, default: '', description: The output of ticket-open }

steps:
  - name: close the ticket
    if: inputs.ticket != ""
    uses: http.request.change
    with:
      method: PATCH
      url: ${{ inventory.clusters[inputs.cluster].vars.tickets }}/${{ urlEncode(inputs.ticket) }}
      secretHeaders: { authorization: 'env:TICKETS_AUTH' }
      json:
        state: closed
        outcome: ${{ inputs.outcome }}
