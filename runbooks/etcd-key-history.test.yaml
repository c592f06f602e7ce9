# yaml-language-server: $schema=../docs/runbook-test.schema.json
inputs: { cluster: demo, prefix: config/ }

tests:
  - name: the last day is read, and nothing is changed
    given: { keys.history: { summary: Nothing happened., bursts: [], folded: [], unknown: [No times.] } }
    expect:
      calls: [keys.history: { prefix: config/, since: 24h }]
      changes: []
      outputs: { summary: Nothing happened., unknown: [No times.] }

  - name: a bad input leaves no run waiting
    given: { keys.history: { refused: That is not a time. } }
    expect: { end: failed, waits: [] }
