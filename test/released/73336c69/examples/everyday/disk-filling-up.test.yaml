inputs: { host: node-1, prometheus: 'http://prometheus.test' }
given:
  trend: { returned: { data: { result: [{ value: [0, '1000'] }] } } }
  worst: { returned: [/var, /usr] }
tests:
  - name: a false alarm asks nobody
    given:
      trend: { returned: { data: { result: [{ value: [0, '50000000000'] }] } } }
    expect: { message: false alarm, calls: [trend] }
  - name: a person prunes
    decide: [{ answer: choose, value: prune }]
    expect:
      changes:
        - host.run.change: { run: [crictl, rmi, --prune] }
  - name: a person wants a larger disk
    decide: [{ answer: choose, value: grow }]
    expect: { changes: [], notices: [please grow the disk] }
