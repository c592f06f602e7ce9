# yaml-language-server: $schema=../docs/runbook-test.schema.json
inputs: { cluster: demo, time: '2026-01-01T00:00:00Z', stable: 0s }

given:
  etcd.quorum.check: { lost: false }
  etcd.inspect: { clusterId: c1a5, members: [{}, {}, {}] }
  kubernetes.inspect: { planes: [], obstacles: [] }
  recover.plan:
    seats: [{ member: etcd-1, host: host-1 }, { member: etcd-2, host: host-2 }, { member: etcd-3, host: host-3 }]
    hosts: [host-1, host-2, host-3]
    at: { etcd-1: host-1 }
    initialCluster: all
  backup.point: { host: '@offsite', path: b1.db, clusterId: c1a5, changesPath: c, revision: 150, text: That state. }
  snapshot.distribute: { paths: { host-1: /tmp/s1 }, sha256: aa11 }
  snapshot.verify: { ok: true, revision: 100, storageVersion: 3.6.0 }
  snapshot.fits: { ok: true }
  changes.apply: { path: /tmp/later, keys: 40 }
  keys.since: { revision: 170, created: 3, changed: 2, older: 35, names: ['"a"'] }
  etcd.backup: { host: host-9, path: /backups/now, revision: 170 }
  recover.survey: { fails: This is where etcd-restore-snapshot begins. }

tests:
  - name: the state is made before the question, and the cluster stops after a backup
    decide: [approve, rollback]
    expect:
      end: rolledBack
      waits:
        - at: consent
          message: '/That state.*20 revisions.*3 keys were created.*2 get their former value, and 5 that were deleted/'
        - { at: etcd/survey, failure: This is where etcd-restore-snapshot begins }
      changes:
        - snapshot.distribute: { host: '@offsite', to: [host-1] }
        - changes.apply: { host: host-1, path: /tmp/s1 }
        - snapshot.distribute: { path: /tmp/later, to: [host-1, host-2, host-3] }
        - etcd.restore.stage
        - etcd.backup
        - service.stopTogether
        - service.startTogether
        - snapshot.discard
        - snapshot.discard
        - snapshot.discard

  - name: a no stops nothing
    decide: [reject]
    expect:
      end: rolledBack
      includes: [etcd.restore.stage, snapshot.discard: { hosts: [host-1, host-2, host-3] }]
      never: [etcd.backup, service.stopTogether]

  - name: a missing piece is found before any change
    given: { backup.point: { refused: the revisions 120 to 130 are missing } }
    expect: { end: failed, message: are missing, changes: [] }

  - name: without a quorum there is nothing to stop or to count
    given: { etcd.quorum.check: { lost: true } }
    decide: [approve, abort]
    expect:
      end: aborted
      never: [keys.since, etcd.backup, service.stopTogether]

  - name: it needs a time or a revision
    inputs: { revision: 5 }
    expect: { end: failed, message: Set either time or revision, changes: [] }

  - name: a cluster with a quorum and problems is repaired first
    given: { etcd.inspect: { members: [{}, {}, { healthy: false }] } }
    expect: { end: failed, message: is not healthy, changes: [] }
