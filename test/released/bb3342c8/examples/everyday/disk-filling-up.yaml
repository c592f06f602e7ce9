runbook: 1
name: disk-filling-up
title: A file system fills up
inputs:
  host: { type: host, description: The host of the alert }
  mountpoint: { type: string, default: /, description: The label of the alert }
  prometheus: { type: string, description: The address of Prometheus }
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
      message: 'The largest directories: ${{ steps.worst.returned.join(", ") }}. What now?'
      values: [prune, grow, nothing]
  - switch: steps.choose.answer
    cases:
      prune:
        - uses: host.run.change
          with: { run: [crictl, rmi, --prune] }
      grow:
        - notify: { message: please grow the disk }
