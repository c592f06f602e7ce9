# yaml-language-server: $schema=../../docs/runbook.schema.json
part: 1
name: etcd.retire-endpoint
internal: true
description: Announces that a client endpoint goes away, and keeps it until Patroni knows another.
inputs:
  cluster: { type: cluster }
  clients: { type: output, of: etcd.clients }
  serves: { type: boolean, default: true, description: False if the endpoint is of no use to clients anyway }
steps:
  - name: announce the new client endpoints
    if: inputs.clients.notice != ""
    notify: { message: '${{ inputs.cluster }}: ${{ inputs.clients.notice }}' }
  - name: wait until Patroni knows an endpoint that stays
    if: inputs.serves && inputs.clients.keepUntil != ""
    wait: { until: '${{ inputs.clients.keepUntil }}' }
