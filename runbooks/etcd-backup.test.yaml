# yaml-language-server: $schema=../docs/runbook-test.schema.json
inputs: { cluster: demo }

given:
  etcd.backup:
    host: backups
    path: /srv/etcd/demo/0001
    from: etcd-3
    clusterId: c1a5
    revision: 1200
    keys: 300
    hash: 0badcafe
    kvHash: 1badcafe
    sizeBytes: 20480
    sha256: aa11
    differing: []
    encrypted: true
    takenAt: '2026-01-01T00:00:00Z'
    copies: []
    missed: []
  backup.list:
    count: 2
    backupVerdict: { summary: Yes. }
    backups:
      - { path: /srv/etcd/demo/0001, sha256: aa11, state: sound }
      - { path: /srv/etcd/demo/0000, sha256: bb22, state: sound }
  backup.prune: { problems: [] }

tests:
  - name: takes one, finds it again, and lets old ones go
    expect:
      calls: [etcd.backup: { cluster: demo }, backup.list: { verify: 1 }, backup.prune: { cluster: demo }]
      outputs: { path: /srv/etcd/demo/0001, revision: 1200, backups: 2 }

  - name: lets none go when it shall not
    inputs: { prune: false }
    expect: { never: [backup.prune], steps: { retention: notNeeded } }

  - name: tries three times before it gives up, and removes nothing
    given: { etcd.backup: { fails: no member answers } }
    expect:
      end: failed
      message: no member answers
      calls: [backup, backup, backup]

  - name: a backup that cannot be found again is none
    given:
      backup.list: { backups: [{ path: /srv/etcd/demo/0001, sha256: other, state: sound }] }
    expect:
      end: failed
      message: is missing or has changed
      never: [backup.prune]

  - name: one that is there and broken is none either
    given:
      backup.list: { backups: [{ path: /srv/etcd/demo/0001, sha256: aa11, state: broken }] }
    expect: { end: failed, never: [backup.prune] }

  - name: a failed removal ends the run, so that a schedule does not keep the lock
    given: { backup.prune: { fails: The disk is read-only. } }
    expect: { end: failed, message: The disk is read-only., waits: [] }

  - name: people are told of a place that has no copy
    given: { etcd.backup: { copies: ['backups:/srv/etcd/demo/0001'], missed: ['@offsite does not answer.'] } }
    expect: { notices: ['/was stored only in backups:.*@offsite does not answer/'] }

  - name: people are told why old backups remain
    given: { backup.prune: { problems: [The backups in @offsite are unknown.] } }
    expect: { notices: ['/may not have been removed.*@offsite/'] }

  - name: people are told of backups that were removed for space
    given: { etcd.backup: { thinned: ['backups:/srv/etcd/demo/0000'] } }
    expect: { notices: ['/is short, so these older ones were removed: backups:/'] }
