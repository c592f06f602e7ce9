# yaml-language-server: $schema=../../../docs/runbook-test.schema.json
inputs: { cluster: demo, member: m2 }

tests:
  - name: a stopped member is started
    given:
      before: { leader: m1, members: [{ name: m2, host: h2, serves: 'no' }] }
      back: { members: [{ name: m2, healthy: true }] }
    expect: { changes: [start: { host: h2 }] }

  - name: a member that may be running is left alone
    given:
      before: { leader: m1, members: [{ name: m2, host: h2, serves: unknown }] }
    expect: { end: failed, changes: [] }
