# yaml-language-server: $schema=../../docs/runbook.schema.json
part: 1
name: kubernetes.start-everywhere
internal: true
description: Starts control plane components on all hosts at once.
inputs:
  cluster: { type: cluster }
  hosts: { type: list }
  components: { type: list }
  what: { type: string, description: Display name of the components }
steps:
  - forEach: inputs.hosts
    as: host
    maxParallel: 10
    steps:
      - name: '${{ host }}: start ${{ inputs.what }}'
        uses: kubernetes.start
        skippable: true
        with:
          host: ${{ host }}
          components: ${{ inputs.components }}
