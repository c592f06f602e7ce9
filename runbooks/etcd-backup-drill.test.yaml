# yaml-language-server: $schema=../docs/runbook-test.schema.json
inputs: { cluster: demo, host: host-4 }

given:
  backup.list:
    newest: { host: host-2, path: /backups/b1, state: sound }
    backups: [{ host: host-2, path: /backups/b1, sha256: ab12, takenAt: '2025-12-31T12:00:00Z', state: sound }]
    continuous: false
    skipped: []
    backupVerdict: { summary: Yes. }
    unknown: []
  snapshot.distribute: { paths: { host-4: /var/tmp/b1 }, sha256: ab12, unknown: [], backups: [] }
  backup.drill:
    { ok: true, revision: 900, keys: 40, kvHash: '77', sampled: 40, notCompared: [], version: 3.6.16, needs: [] }
  backup.point: { changesPath: '' }

tests:
  - name: the backup is restored, and its copy removed
    expect:
      changes: [sent, drill, { snapshot.discard: { hosts: [host-4] } }]

  - name: the copy is removed when the backup is not what it should be
    given: { backup.drill: { ok: false, problems: [12 keys are missing.] } }
    expect:
      end: rolledBack
      message: 12 keys are missing
      changes: [sent, drill, { snapshot.discard: { hosts: [host-4] } }]

  - name: and when it cannot be restored
    given: { backup.drill: { fails: The disk is full. } }
    expect: { end: rolledBack, changes: [sent, drill, snapshot.discard] }

  - name: a named backup is tested even if none is known to be sound
    inputs: { backupHost: host-2, backupPath: /backups/b1, maxAge: 13h, sample: 5 }
    given: { backup.list: { newest: { host: '', path: '' } } }
    expect:
      includes:
        - snapshot.distribute: { host: host-2, path: /backups/b1, to: [host-4] }
        - backup.drill: { host: host-4, path: /var/tmp/b1, sha256: ab12, sample: 5 }
      outputs: { host: host-2, path: /backups/b1, keys: 40 }

  - name: a named backup needs its host
    inputs: { backupPath: /backups/b1 }
    expect: { end: failed, message: Set both backupHost and backupPath, changes: [] }

  - name: the snapshot of another tool is tested too, and what is unknown about it is said
    inputs: { backupHost: '@k3s', backupPath: on-demand.zip }
    given: { snapshot.distribute: { unknown: [It has no manifest.] } }
    expect: { outputs: { takenAt: '', notCompared: [It has no manifest.] } }

  - name: its age is not taken for good
    inputs: { backupHost: '@k3s', backupPath: on-demand.zip, maxAge: 1h }
    expect: { end: failed, message: Cannot determine the age of on-demand.zip, changes: [] }

  - name: a damaged piece of the continuous backup fails the test
    given:
      backup.list: { continuous: true }
      backup.point: { host: host-2, path: /backups/b1, problems: [A piece is damaged.] }
      snapshot.verify: { ok: true }
    expect: { end: rolledBack, message: A piece is damaged }

  - name: a damaged newest backup fails the drill, which says what it could restore
    given:
      backup.list:
        skipped: [b2 is damaged.]
        newest: { host: host-2, path: /backups/b1, takenAt: '2025-12-31T12:00:00Z' }
    expect:
      end: rolledBack
      message: b2 is damaged. The drill restored /backups/b1 on host-2 instead, which has the writes up to 2025-12-31T12
      includes: [{ backup.drill: { isFallback: true } }]

  - name: it needs a sound backup
    given: { backup.list: { newest: { path: '' }, unknown: [host-2 does not answer.] } }
    expect: { end: failed, message: has no valid backup. host-2 does not answer., changes: [] }

  - name: a backup that is too old is refused
    inputs: { maxAge: 11h }
    expect: { end: failed, message: is older than maxAge, changes: [] }
