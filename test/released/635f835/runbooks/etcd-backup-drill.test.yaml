# yaml-language-server: $schema=../docs/runbook-test.schema.json
inputs: { cluster: demo, host: host-4 }

given:
  backup.list:
    newest: { host: host-2, path: /backups/b1, state: sound }
    backups:
      [{ host: host-2, path: /backups/b1, sha256: ab12, takenAt: '2026-03-01T14:05:30Z', state: sound }]
  snapshot.distribute: { paths: { host-4: /var/tmp/b1 } }

tests:
  - name: the backup is restored, and its copy removed
    given:
      backup.drill:
        { ok: true, revision: 900, keys: 40, kvHash: '77', sampled: 40, notCompared: [], version: 3.6.16 }
    expect:
      changes: [sent, drill, { snapshot.discard: { hosts: [host-4] } }]

  - name: the copy is removed when the backup is not what it should be
    given: { backup.drill: { ok: false, problems: [12 keys are missing.] } }
    expect:
      end: rolledBack
      message: 12 keys are missing
      changes: [sent, drill, { snapshot.discard: { hosts: [host-4] } }]
