# yaml-language-server: $schema=../docs/runbook-test.schema.json
inputs: { cluster: demo, host: host-2, path: /keys/run.json }

tests:
  - name: it names the keys that it leaves
    given: { keys.undo: { done: 2, passedNames: ['"a"'] } }
    expect:
      changes: [keys.undo: { host: host-2, path: /keys/run.json }]
      outputs: { undone: 2, writtenMeanwhile: ['"a"'] }

  - name: a failure waits for a person
    given: { keys.undo: { fails: No member serves. } }
    expect: { end: waiting }
