# yaml-language-server: $schema=../docs/runbook-test.schema.json
inputs: { cluster: demo, time: 10m }

given:
  backup.list: { workHost: worker }
  backup.point: { host: '@offsite', path: b1.age, revision: 900, changesPath: '', text: '', problems: [] }
  snapshot.distribute: { paths: { worker: /var/lib/quorate/b1 }, sha256: ab12, backups: [] }
  snapshot.verify: { ok: true, revision: 800 }
  changes.apply:
    {
      path: /var/lib/quorate/later,
      keys: 40,
      refusesLogin: false,
      point: { path: '', problems: [] },
      problems: [],
      notCompared: [],
    }
  snapshot.export:
    {
      path: /var/lib/quorate/e.db,
      sha256: cd34,
      revision: 1000000901,
      keys: 41,
      leasedKeys: 0,
      tokenPath: '',
      instructions: [],
    }

tests:
  - name: the decrypted copy is exported and then removed
    expect:
      changes: [snapshot.distribute, snapshot.export: { path: /var/lib/quorate/b1, revision: 800 }, snapshot.discard]
      outputs: { host: worker, path: /var/lib/quorate/e.db }

  - name: later changes are applied first
    given: { backup.point: { changesPath: demo.changes } }
    expect:
      changes: [snapshot.distribute, changes.apply, snapshot.export: { path: /var/lib/quorate/later }, snapshot.discard]

  - name: a failed export leaves no copy
    given: { snapshot.export: { fails: The disk is full. } }
    expect: { end: rolledBack, changes: [snapshot.distribute, snapshot.export, snapshot.discard] }

  - name: a cluster that Quorate manages is refused
    given: { backup.list: { workHost: '' } }
    expect: { end: failed, message: etcd-restore-to-time, changes: [] }

  - name: after a loss, a time is required
    inputs: { time: '' }
    given: { etcd.survey: { findings: [{ code: writes-lost }], advice: [demo has lost committed writes.] } }
    expect: { end: failed, message: Set time, changes: [] }
