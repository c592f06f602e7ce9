# yaml-language-server: $schema=../../docs/runbook.schema.json
part: 1
name: etcd.ask-outage
description: Asks before the only member of a cluster is stopped.
inputs:
  cluster: { type: cluster }
  question: { type: string }
steps:
  - id: consent
    name: ${{ inputs.cluster }} does not answer while its only member is down
    approve:
      covers: { harm: outage }
      message: |
        ${{ inputs.cluster }} has only one member. It does not answer from the stop of that member until its start,
        usually for some seconds. ${{ inputs.question }}
