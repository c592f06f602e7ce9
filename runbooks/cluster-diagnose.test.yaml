# yaml-language-server: $schema=../docs/runbook-test.schema.json
inputs: { cluster: demo }
tests:
  - name: only urgent findings are problems
    given:
      diagnosis:
        summary: 2 of 3 members are known to be healthy.
        leader: m1
        unknown: []
        advice: []
        next: { kind: person }
        findings: [{ severity: urgent, message: m2 is down. }, { severity: upkeep, message: m3 is old. }]
    expect: { changes: [], outputs: { problems: [m2 is down.] } }
