# yaml-language-server: $schema=../docs/runbook-test.schema.json
inputs: { cluster: demo, acknowledgeUnreachable: [host-3], approved: true, stable: 0s }

given:
  # etcd-1 is still running and has the longest log, etcd-2 is stopped, and host-3 is gone.
  recover.survey:
    lost: true
    recommend: survivor
    clusterId: c1a5
    owner: etcd:etcd
    knownRevision: 100
    knownIndex: 150
    whyRevisionUnknown: ''
    whyIndexUnknown: ''
    differ: ''
    backups: []
    newestBackup: { clusterId: c1a5, revision: 80 }
    survivor: { possible: true, host: host-1 }
    hosts:
      - { host: host-1, member: etcd-1, reachable: true, service: running, data: there }
      - { host: host-2, member: etcd-2, reachable: true, service: stopped, data: there }
      - { host: host-3, member: etcd-3, reachable: false, service: unknown, data: unknown }
    byHost:
      host-1: { member: etcd-1, memberId: a1, data: there, term: 2, index: 150, commit: 150, revision: 100 }
      host-2:
        { member: etcd-2, memberId: a1, data: there, term: 2, index: 140, commit: 137, revision: 70, readable: true }
  recover.plan:
    seats:
      - { member: etcd-1, former: etcd-1, host: host-1, model: host-1, moved: false }
      - { member: etcd-2, former: etcd-2, host: host-2, model: host-2, moved: false }
    hosts: [host-1, host-2]
    newPrograms: []
    left: [etcd-3]
    initialCluster: both
    token: fresh
    at: { etcd-1: host-1, etcd-2: host-2 }
  survivor.try: { memberId: a1, clusterId: c1a5, revision: 100, keys: 40, path: /tmp/copy.db }
  survivor.force: { revision: 100, keys: 40, peerUrls: ['http://host-1:2380'], kept: /var/lib/etcd.kept }
  snapshot.distribute: { paths: { host-1: /tmp/s1, host-2: /tmp/s2 }, sha256: aa11 }
  snapshot.verify: { ok: true, revision: 100, storageVersion: 3.6.0 }
  etcd.inspect: { members: [{}, {}] }
  etcd.keys.count: { keys: 40 }
  etcd.backup: { host: host-9, path: /backups/b2 }
  etcd.destination.check: { problems: [], otherVersion: false }
  etcd.member.add: { id: '2222222222222222', initialCluster: both }
  recover.recheck: { problems: [], withData: [] }

tests:
  - name: the members are fenced, and a copy of the longest log becomes a new cluster
    expect:
      includes:
        - recover.plan
        - service.stop: { host: host-1 }
        - service.disable: { host: host-2 }
        - recover.survey: { verify: 1, compare: true }
        - survivor.try: { host: host-1 }
        - snapshot.distribute: { host: host-1, path: /tmp/copy.db }
        - etcd.restore: { host: host-2, bumpBy: 1000000000, acknowledgeUnreachable: [host-3] }
        - service.startTogether
      never: [survivor.force, service.stop: { host: host-3 }]
      waits: []
      outputs: { survivor: etcd-1, lost: '', entriesLost: 0, notSeen: [host-3], left: [etcd-3] }

  - name: with the same identity the survivor serves alone, and the others join again
    inputs: { identity: same }
    given: { etcd.inspect: [{ members: [{}] }, { members: [{}] }, {}] }
    expect:
      includes:
        - dir.setAside: { host: host-2 }
        - survivor.force: { host: host-1, acknowledgeUnreachable: [host-3] }
        - etcd.config.write: { initialCluster: 'etcd-1=http://host-1:2380', settings: { force-new-cluster: '' } }
        - service.enable: { host: host-1 }
        - service.start: { host: host-1, acknowledgeUnreachable: [host-3] }
        - inventory.remove: { member: etcd-2, keepHost: true }
        - inventory.remove: { member: etcd-3, keepHost: false }
        - etcd.backup
        - etcd.member.add: { member: etcd-2, host: host-2 }
        - etcd.probe.write
        - etcd.backup
        - haproxy.backends
      never: [dir.setAside: { host: host-1 }, etcd.restore]

  - name: backups that fail afterwards are reported, and the run goes on
    inputs: { identity: same }
    given: { etcd.inspect: [{ members: [{}] }, { members: [{}] }, {}], etcd.backup: { fails: host-9 is down. } }
    expect: { notices: [host-9 is down., host-9 is down.] }

  - name: a named host is used although its log is shorter and a backup is newer
    inputs: { host: host-2 }
    given: { recover.survey: { whyIndexUnknown: host-3 does not answer. }, survivor.try: { revision: 70 } }
    expect: { outputs: { survivor: etcd-2, entriesLost: -1, entriesDropped: 3 } }

  - name: the question says what is lost, and a rollback starts only what ran
    inputs: { host: host-2, approved: false }
    decide: [rollback]
    expect:
      end: rolledBack
      waits:
        - at: consent
          message: '/etcd-2 on host-2.*left for etcd-3.*10 entries of another log.*The last 3 entries.*off: host-3/'
      includes:
        - snapshot.discard: { hosts: [host-2], survivor: true }
        - service.enable: { host: host-1 }
        - service.start: { host: host-1, acknowledgeUnreachable: [host-3] }
      never: [service.start: { host: host-2 }, dir.setAside]

  - name: a rollback leaves a spare fenced
    inputs: { approved: false }
    given:
      recover.survey:
        hosts:
          - { host: host-1, member: etcd-1, reachable: true, service: running, data: there }
          - { host: host-2, member: '', reachable: true, service: stopped, data: none }
          - { host: host-3, member: etcd-3, reachable: false, service: unknown, data: unknown }
    decide: [rollback]
    expect:
      end: rolledBack
      includes: [service.disable: { host: host-2 }, service.enable: { host: host-1 }]
      never: [service.enable: { host: host-2 }]

  - name: a rollback keeps a fence that was there before the run
    inputs: { approved: false }
    given:
      recover.survey:
        hosts:
          - { host: host-1, member: etcd-1, reachable: true, service: running, data: there }
          - { host: host-2, member: '', reachable: true, service: stopped, data: there, fenced: true }
          - { host: host-3, member: etcd-3, reachable: false, service: unknown, data: unknown }
    decide: [rollback]
    expect:
      end: rolledBack
      includes: [service.enable: { host: host-1 }]
      never: [service.enable: { host: host-2 }]

  - name: a person chooses between data that differs, even if the loss was approved
    given: { recover.survey: { differ: etcd-1 and etcd-2 differ. } }
    expect: { end: waiting, message: etcd-1 and etcd-2 differ., never: [survivor.try] }

  - name: an unknown quorum is refused
    given: { recover.survey: { lost: false, verdict: unknown, why: etcd-1 rejects requests. } }
    expect: { end: failed, message: Cannot determine whether demo has lost quorum, changes: [] }

  - name: a quorum that lives is refused
    given: { recover.survey: { lost: false, verdict: 'no', why: etcd-1 leads., instead: Use etcd-inspect. } }
    expect: { end: failed, message: has not lost its quorum, changes: [] }

  - name: it needs data
    given: { recover.survey: { hosts: [] } }
    expect: { end: failed, message: Use etcd-restore-snapshot, changes: [] }

  - name: a named host must have the data of a member
    inputs: { host: host-3 }
    expect: { end: failed, message: host-3 has no member data, changes: [] }

  - name: if no data can be used after the stop, the fences come down again
    given: { recover.survey: [{}, { survivor: { possible: false, loses: Every log is damaged. } }] }
    expect: { end: rolledBack, message: Every log is damaged., never: [survivor.try] }

  - name: and so they do if the named data cannot be read
    inputs: { host: host-2 }
    given: { recover.survey: [{}, { byHost: { host-2: { readable: false, why: Its log is damaged. } } }] }
    expect: { end: rolledBack, message: Its log is damaged., never: [survivor.try] }

  - name: or if a host that was off is back with its data
    given:
      recover.survey: [{ unreachable: [host-3] }, { hosts: [{ host: host-3, reachable: true, data: there }] }]
    expect: { end: rolledBack, message: host-3 can be reached again, never: [survivor.try] }

  - name: a copy that starts with less than the original is not used
    given: { survivor.try: { revision: 99 } }
    expect: { end: waiting, message: Do not use this copy, never: [snapshot.distribute] }

  - name: data that is older than a backup is not used
    given: { recover.survey: { newestBackup: { clusterId: c1a5, revision: 101 } } }
    expect: { end: waiting, message: The newest valid backup is at revision 101, never: [snapshot.distribute] }

  - name: a survivor that was running is compared with the continuous backup
    given:
      recover.survey:
        - survivor: { revision: 0 }
          snapshot: { possible: true, revision: 130 }
          newestBackup: { clusterId: c1a5, revision: 90 }
        - newestBackup: { clusterId: c1a5, revision: 90 }
    expect: { end: waiting, message: The newest valid backup is at revision 130, never: [snapshot.distribute] }

  - name: a refusal to force the data is rolled back
    inputs: { identity: same }
    given: { survivor.force: { refused: etcd runs on host-3. } }
    decide: [rollback: force]
    expect: { end: rolledBack, includes: [dir.restore: { host: host-2 }, service.start: { host: host-1 }] }

  - name: forced data that differs from its copy is not started
    inputs: { identity: same }
    given: { survivor.force: { keys: 39 } }
    expect: { end: waiting, message: The old data is kept in /var/lib/etcd.kept, never: [service.start] }
