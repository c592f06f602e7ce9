# yaml-language-server: $schema=../../docs/runbook.schema.json
part: 1
name: kubernetes.start-everywhere
description: Starts components of the control plane on all its hosts at once.
inputs:
  cluster: { type: cluster }
  hosts: { type: list }
  components: { type: list }
  what: { type: string, description: What people call them }
steps:
  - forEach: inputs.hosts
    as: host
    maxParallel: 10
    steps:
      - name: '${{ host }}: start ${{ inputs.what }}'
        uses: kubernetes.start
        with:
          host: ${{ host }}
          components: ${{ inputs.components }}
