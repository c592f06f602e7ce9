# yaml-language-server: $schema=../docs/runbook-test.schema.json
inputs: { cluster: demo, time: '2026-01-01T00:00:00Z', stable: 0s }

given:
  recover.survey:
    lost: false
    clusterId: b0b0
    hosts:
      - { host: host-1, member: etcd-1, reachable: true, service: running, data: there }
      - { host: host-2, member: etcd-2, reachable: true, service: running, data: there }
      - { host: host-3, member: etcd-3, reachable: true, service: running, data: there }
  etcd.inspect: { clusterId: c1a5, revision: 1000000100, members: [{}] }
  recover.plan:
    seats: [{ member: etcd-1, host: host-1, model: host-1 }]
    hosts: [host-1]
    token: fresh
    at: { etcd-1: host-1 }
    initialCluster: all
  backup.point:
    {
      host: '@offsite',
      path: b1.db,
      clusterId: c1a5,
      changesPath: c,
      revision: 150,
      text: That state.,
      ownership: own,
      wholeUntil: '',
      takenAt: '2025-12-31T00:00:00Z',
    }
  snapshot.distribute:
    { paths: { host-1: /tmp/s1 }, sha256: aa11, backups: [{ sha256: aa11, revision: 150, keys: 40 }], hashed: true }
  snapshot.verify: { ok: true, own: true, revision: 100, storageVersion: 3.6.0 }
  changes.apply: { path: /tmp/later, keys: 40, point: { path: '' }, refusesLogin: false }
  keys.since: { revision: 170, created: 3, changed: 2, older: 35, names: ['"a"'] }
  etcd.backup: { host: host-9, path: /backups/now, revision: 170 }
  etcd.keys.count: { keys: 40 }
  timeline.begin: { beganAt: '' }
  recover.recheck: { problems: [], withData: [] }

tests:
  - name: the state is made before the question, and the cluster stops after a backup
    decide: [approve]
    expect:
      waits:
        - at: consent
          message: '/That state.*20 revisions.*3 keys created.*2 will revert to their earlier value, and 5 deleted keys/'
      includes:
        - snapshot.distribute: { host: '@offsite', to: [host-1] }
        - changes.apply: { host: host-1, path: /tmp/s1 }
        - snapshot.distribute: { path: /tmp/later }
        - etcd.restore.stage
        - etcd.backup
        - service.stopTogether
        - service.disable: { host: host-3 }
        - etcd.restore: { loss: { source: '@offsite:b1.db', revision: 150, knownRevision: -1 } }
      never: [kubernetes.stop]
      outputs: { restoredRevision: 150, backupOfThePresent: 'host-9:/backups/now' }

  - name: a rollback starts the members together
    given: { etcd.restore: { fails: The disk is full. } }
    decide: [approve, rollback]
    expect:
      end: rolledBack
      includes: [dir.restore, service.enable, service.startTogether, snapshot.discard]
      never: [service.start]

  - name: the control plane of Kubernetes stops meanwhile
    given:
      recover.survey: { controlPlane: { planes: [host-1], kubelets: [host-1] } }
      kubernetes.inspect: { hosts: [{ host: host-1, ready: true, runs: [kube-apiserver], waits: [] }] }
      kubernetes.pods: { pods: [], nodes: [], unknown: [] }
      kubernetes.lost: { objects: [], more: 0, from: '', why: '', revived: [], moreRevived: 0 }
      kubernetes.pods.unknown: { pods: [], nodes: [], why: '' }
    decide: [approve]
    expect:
      waits: [{ at: consent, message: control plane stops on host-1 }]
      includes:
        [service.stopTogether, kubernetes.stop, etcd.restore, kubernetes.start, kubernetes.lost: { revision: 150 }]

  - name: a no stops nothing
    decide: [reject]
    expect:
      end: rolledBack
      includes: [etcd.restore.stage, snapshot.discard: { hosts: [host-1] }]
      never: [etcd.backup, service.stopTogether]

  - name: a missing piece is found before any change
    given: { backup.point: { refused: the revisions 120 to 130 are missing } }
    expect: { end: failed, message: are missing, changes: [] }

  - name: a place that does not answer stops nothing if another has the state
    given: { backup.point: { problems: [The changes in host-9 are unknown.] } }
    decide: [approve]
    expect: { end: done }

  - name: without a quorum there is nothing to stop or to count
    given: { recover.survey: { lost: true }, parallel-2/before: { quorumLives: 'no' } }
    decide: [approve]
    expect: { never: [keys.since, service.stopTogether], outputs: { backupOfThePresent: '' } }

  - name: it needs a time or a revision
    inputs: { revision: 5 }
    expect: { end: failed, message: Set either time or revision, changes: [] }

  - name: a cluster with a quorum and problems is repaired first
    given: { etcd.inspect: { members: [{}, {}, { healthy: false }] } }
    expect: { end: failed, message: is unhealthy but may still have quorum, changes: [] }
