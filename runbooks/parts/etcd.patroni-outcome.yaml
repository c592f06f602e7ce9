# yaml-language-server: $schema=../../docs/runbook.schema.json
part: 1
name: etcd.patroni-outcome
internal: true
description: States Patroni's primaries and timelines before and after a change.
inputs:
  cluster: { type: cluster }
  before: { type: list }
steps:
  - set: { lines: '${{ inputs.before.map(state, "Before: " + state) }}' }
  - if: inputs.before.size() > 0
    steps:
      - { id: patroniNow, uses: patroni.inspect }
      - set:
          lines: >-
            ${{ vars.lines + (steps.patroniNow.states.size() > 0 ? steps.patroniNow.states : ["no server is registered"])
            .map(state, "After: " + state) }}
outputs:
  lines: ${{ vars.lines }}
