runbook: 1
name: disk-filling-up
title: Respond to a disk space alert
inputs:
  host: { type: host, description: The host named in the alert }
  mountpoint: { type: string, default: /, description: The mountpoint label of the alert }
  prometheus: { type: string, description: The Prometheus URL }
with: { host: '${{ inputs.host }}' }
steps:
  - id: trend
    uses: http.request.read
    with:
      url: ${{ inputs.prometheus }}/api/v1/query
      query: { query: 'node_filesystem_free_bytes{mountpoint=${{ toJson(inputs.mountpoint) }}}' }
      returns: { json: { data: { result: [{ value: [any] }] } } }
  - if: double(steps.trend.returned.data.result[0].value[1]) > 1e10
    end: false alarm
  - id: worst
    uses: host.run.read
    with: { env: { D: '${{ inputs.mountpoint }}' }, run: 'du -xs "$D"/* | sort -rn | head', returns: lines }
  - id: choose
    ask:
      message: 'Largest directories: ${{ steps.worst.returned.join(", ") }}. What do you want to do?'
      values: [prune, grow, nothing]
  - switch: steps.choose.answer
    cases:
      prune:
        - uses: host.run.change
          with: { run: [crictl, rmi, --prune] }
      grow:
        - notify: { message: please grow the disk }
