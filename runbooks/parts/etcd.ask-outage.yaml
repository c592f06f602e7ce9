# yaml-language-server: $schema=../../docs/runbook.schema.json
part: 1
name: etcd.ask-outage
internal: true
description: Asks for approval before the only member of a cluster is stopped.
inputs:
  cluster: { type: cluster }
  question: { type: string }
steps:
  - id: consent
    name: accept an outage of ${{ inputs.cluster }} while its only member is down
    approve:
      covers: { harm: outage }
      consequences:
        - { kind: problem, text: '${{ inputs.cluster }} has only one member.' }
        - kind: effect
          text: It will be unavailable while that member is stopped, usually for a few seconds. ${{ inputs.question }}
