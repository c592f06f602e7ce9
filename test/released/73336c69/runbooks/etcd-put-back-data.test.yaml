# yaml-language-server: $schema=../docs/runbook-test.schema.json
inputs: { cluster: demo }

tests:
  - name: puts back what the restore has set aside, and starts nothing
    given:
      etcd.survey: { setAside: [{ host: host-1, path: /old }] }
    expect:
      changes: [dir.restore: { host: host-1, path: /old }]
      outputs: { hosts: [host-1] }

  - name: without such data it says what to do instead
    given:
      etcd.survey: { setAside: [], advice: [Run etcd-recover.] }
    expect: { end: failed, message: Run etcd-recover, changes: [] }

  - name: a directory that cannot be put back waits for a person
    given:
      etcd.survey: { setAside: [{ host: host-1, path: /old }] }
      dir.restore: [{ fails: The disk is read-only. }, {}]
    decide: [retry]
    expect: { changes: [dir.restore, dir.restore] }
