# yaml-language-server: $schema=../docs/runbook-test.schema.json
inputs: { cluster: demo, acknowledgeUnreachable: [host-3], approved: true, stable: 0s }

given:
  # etcd-1 is still running and has the longest log, etcd-2 is stopped, and host-3 is gone.
  recover.survey:
    lost: true
    diagnosis: { method: restore }
    clusterId: c1a5
    owner: etcd:etcd
    voters: 3
    unreachable: [host-3]
    hosts:
      - { host: host-1, member: etcd-1, reachable: true, service: running, data: there }
      - { host: host-2, member: etcd-2, reachable: true, service: stopped, data: there }
      - { host: host-3, member: etcd-3, reachable: false, service: unknown, data: unknown }
    copies:
      - kind: survivor
        host: host-1
        standing: candidate
        evidence: read
        clusterId: c1a5
        memberId: a1
        revision: 100
        log: { term: 2, index: 150, commit: 150 }
        versus: { host-2: contains }
      - kind: survivor
        host: host-2
        standing: candidate
        evidence: read
        clusterId: c1a5
        memberId: a1
        revision: 70
        log: { term: 2, index: 140, commit: 137 }
        versus: { host-1: lacks }
  etcd.member.down: { ownWrites: '' }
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
  survivor.try: { result: { kind: opened, memberId: a1, clusterId: c1a5, revision: 100, keys: 40, path: /tmp/copy.db } }
  survivor.force: { revision: 100, keys: 40, peerUrls: ['http://host-1:2380'], kept: /var/lib/etcd.kept }
  snapshot.distribute: { paths: { host-1: /tmp/s1, host-2: /tmp/s2 }, sha256: aa11 }
  snapshot.verify: { ok: true, own: true, revision: 100, storageVersion: 3.6.0 }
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

  - name: a named host is used although its log is shorter, and the question says what is lost
    inputs: { host: host-2, approved: false }
    given:
      recover.survey:
        named:
          kind: survivor
          host: host-2
          standing: candidate
          evidence: read
          clusterId: c1a5
          memberId: a1
          revision: 70
          log: { term: 2, index: 140, commit: 137 }
          versus: { host-1: lacks }
      survivor.try: { result: { kind: opened, memberId: a1, revision: 70, keys: 40, path: /tmp/copy.db } }
    decide: [approve]
    expect:
      waits:
        - at: consent
          message: '/etcd-2 on host-2.*left for etcd-3.*at least 30 log entries.*The last 3 entries.*off: host-3/'
      outputs: { survivor: etcd-2, entriesLost: 10, entriesDropped: 3 }

  - name: a rollback leaves a member stopped if others have begun to serve without its writes
    inputs: { approved: false }
    given: { etcd.member.down: { ownWrites: demo does not continue the data on host-1. } }
    decide: [rollback]
    expect: { end: rolledBack, never: [service.start], notices: [etcd on host-1 stays stopped.] }

  - name: a rollback starts only what ran
    inputs: { approved: false }
    decide: [rollback]
    expect:
      end: rolledBack
      includes:
        - snapshot.discard: { hosts: [host-1], survivor: true }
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

  - name: data that turns out to have diverged is not ranked, even if the loss was approved
    given:
      recover.survey:
        - {}
        - copies:
            - { kind: survivor, host: host-1, standing: candidate, revision: 100, versus: { host-2: lacks } }
            - { kind: survivor, host: host-2, standing: candidate, revision: 70, versus: { host-1: lacks } }
    expect: { end: rolledBack, code: source-undecided, never: [survivor.try] }

  - name: a quorum that lives is refused
    given: { recover.survey: { lost: false, why: etcd-1 leads. } }
    expect: { end: failed, message: has not lost its quorum, changes: [] }

  - name: if no data can be used after the stop, the fences come down again
    given: { recover.survey: [{}, { copies: [], hosts: [{ host: host-1, why: Its log is damaged. }] }] }
    expect: { end: rolledBack, message: Its log is damaged., includes: [service.enable], never: [survivor.try] }

  - name: and so they do if the named data cannot be read
    inputs: { host: host-2 }
    given:
      recover.survey:
        - named: { kind: survivor, host: host-2, standing: candidate, evidence: claimed }
        - hosts: [{ host: host-2, why: Its log is damaged. }]
    expect: { end: rolledBack, message: Its log is damaged., includes: [service.enable], never: [survivor.try] }

  - name: or if a host that was off is back with its data
    given:
      recover.survey: [{ unreachable: [host-3] }, { hosts: [{ host: host-3, reachable: true, data: there }] }]
    expect: { end: rolledBack, message: host-3 can be reached again, never: [survivor.try] }

  - name: a copy that starts with less than the original is not used
    given: { survivor.try: { result: { kind: opened, memberId: a1, revision: 99 } } }
    expect: { end: waiting, message: Do not use this copy, never: [snapshot.distribute] }

  - name: a backup that turns out to be newer than the survivor is not passed over
    given:
      recover.survey:
        - {}
        - copies:
            - kind: survivor
              host: host-1
              standing: candidate
              evidence: read
              clusterId: c1a5
              memberId: a1
              revision: 100
              log: { term: 2, index: 150, commit: 150 }
              versus: { 'host-9:/backups/b1': related }
            - kind: backup
              host: host-9
              path: /backups/b1
              standing: candidate
              evidence: read
              clusterId: c1a5
              revision: 130
              takenAt: '2026-01-01T00:00:00Z'
              versus: { host-1: related }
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
