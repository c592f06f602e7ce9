# yaml-language-server: $schema=../docs/runbook-test.schema.json
inputs: { cluster: demo }

tests:
  - name: compares the servers without asking
    expect:
      end: done
      changes: [patroni.resume]
  - name: asks before it promotes a named server
    inputs: { primary: pg1 }
    expect:
      end: waiting
      changes: []
  - name: fails if there is still no primary
    given:
      patroni.resume: { advice: [pg2 is missing.] }
    expect:
      end: failed
      message: pg2 is missing.
  - name: refuses an unknown server before it asks
    inputs: { primary: pg9 }
    given:
      patroni.holds: { problems: [pg9 has not registered.] }
    expect:
      end: failed
      changes: []
