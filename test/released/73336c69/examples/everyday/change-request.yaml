runbook: 1
name: change-request
title: Request a review, send reminders and apply the change
inputs:
  changeId: { type: string, description: The ID of the change request }
  api: { type: string, description: The base URL of the change management API }
steps:
  - id: review
    approve: { message: 'Apply ${{ inputs.changeId }}?', expires: 60s, remind: 30s }
  - uses: http.request.change
    with:
      method: POST
      url: ${{ inputs.api }}/apply
      json:
        id: ${{ inputs.changeId }}
      secretHeaders: { authorization: 'env:API_AUTH' }
