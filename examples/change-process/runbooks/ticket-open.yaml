# yaml-language-server: $schema=../../../docs/runbook.schema.json
runbook: 1
name: ticket-open
title: Open a change ticket
description: A beforeRun hook. Its output is passed to ticket-close.
inputs:
  cluster: { type: cluster, description: The cluster }
  runbook: { type: string, description: The runbook that is about to change it }
  reason: { type: string, default: '', description: The reason given for the run }

steps:
  - id: opened
    name: open a ticket
    uses: http.request.change
    with:
      url: ${{ inventory.clusters[inputs.cluster].vars.tickets }}
      secretHeaders: { authorization: 'env:TICKETS_AUTH' }
      json:
        title: ${{ inputs.runbook }} on ${{ inputs.cluster }}
        reason: ${{ inputs.reason }}
        requester: ${{ run.by }}
        run: ${{ run.id }}
      returns: { json: { id: string } }

outputs:
  ticket: ${{ steps.opened.returned.id }}
