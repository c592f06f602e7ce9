runbook: 1
name: change-request
title: Ask for a review, remind, and apply the change
inputs:
  changeId: { type: string, description: The change }
  api: { type: string, description: The change service }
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
