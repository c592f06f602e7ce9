# yaml-language-server: $schema=../../docs/runbook.schema.json
part: 1
name: kubernetes.stop-everywhere
internal: true
description: Stops control plane components on all hosts at once. A rollback starts them.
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
      - name: '${{ host }}: stop ${{ inputs.what }}'
        uses: kubernetes.stop
        skippable: true
        with:
          host: ${{ host }}
          components: ${{ inputs.components }}
        undo: [{ uses: kubernetes.start, skippable: true }]
