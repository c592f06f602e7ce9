# yaml-language-server: $schema=../docs/runbook-test.schema.json
inputs: { cluster: demo }

given:
  # A three-member cluster that has lost quorum. Two members still have their data.
  recover.survey:
    lost: true
    why: ''
    summary: Two of three members do not run.
    recommend: start
    because: Enough members have their data.
    clusterId: c1a5
    knownRevision: 1200
    hosts:
      - { host: host-1, member: etcd-1, readable: true, clusterId: c1a5, data: there, reachable: true }
      - { host: host-2, member: etcd-2, readable: true, clusterId: c1a5, data: there, reachable: true }
      - { host: host-3, member: '', readable: false, clusterId: '', data: none, reachable: false }
    mendFirst: ''
    startable: [host-1, host-2]
    survivor: { possible: true, host: host-1, loses: what was never written on host-1 }
    snapshot: { possible: true, host: host-9, path: /backups/b1, loses: what was written after the snapshot }
    # Fields that the restore steps read.
    owner: etcd:etcd
    knownIndex: 150
    whyRevisionUnknown: ''
    whyIndexUnknown: ''
    differ: ''
    backups: []
    newestBackup: { host: host-9, path: /backups/b1, clusterId: c1a5, revision: 100 }
    byHost: { host-1: { member: etcd-1, memberId: a1, index: 150, commit: 150, revision: 100 } }
  recover.plan:
    seats: [{ member: etcd-1, host: host-1, model: host-1, moved: false }]
    hosts: [host-1]
    newPrograms: []
    left: []
    initialCluster: one
    token: fresh
    at: { etcd-1: host-1 }
  survivor.try: { memberId: a1, clusterId: c1a5, revision: 100, keys: 40, path: /tmp/copy.db }
  snapshot.distribute: { paths: { host-1: /tmp/s1 }, sha256: aa11, hashed: true }
  snapshot.verify: { ok: true, revision: 100, totalKey: 40, storageVersion: 3.6.0 }
  etcd.keys.count: { keys: 40 }
  etcd.backup: { host: host-9, path: /backups/b2 }
  recover.recheck: { problems: [], withData: [] }

tests:
  - name: starts the members that have their data, once somebody has approved it
    decide: [{ approve: consent, by: ada, comment: go }]
    expect:
      waits:
        - { at: consent, message: '/Two of three.*Way: start/', offers: [approve, reject] }
      changes:
        - service.enable: { host: host-1 }
        - service.enable: { host: host-2 }
        - service.startTogether: { hosts: [host-1, host-2] }
      outputs: { way: start, lost: '', margin: 1 }

  - name: touches nothing before that
    expect: { end: waiting, changes: [] }

  - name: a rejection ends it, with what was said
    decide: [{ reject: consent, by: ada, comment: host-3 comes back at nine }]
    expect: { end: failed, message: 'rejected by ada: host-3 comes back at nine', changes: [] }

  - name: is for a cluster that has lost its quorum, and no other
    given: { recover.survey: { lost: false, verdict: 'no', why: etcd-1 leads., instead: '' } }
    expect: { end: failed, message: has not lost its quorum, calls: [survey] }

  - name: says so when nothing is left
    given: { recover.survey: { recommend: none, because: No data is left., unknown: [] } }
    expect: { end: failed, message: no usable data or backup was found, changes: [] }

  - name: the members were started and do not serve
    given:
      etcd.inspect: { leader: '', members: [{ name: etcd-1, healthy: false }, { name: etcd-2, healthy: false }] }
    decide: [approve: consent]
    expect:
      end: waiting
      message: cluster still has no quorum
      waits: [consent, { at: gate-3, offers: [retry, abort], withheld: { rollback: nothing to roll back } }]

  - name: does not call an unknown quorum alive or lost
    given: { recover.survey: { lost: false, verdict: unknown, why: 'etcd-1 rejects requests.' } }
    expect: { end: failed, message: Cannot determine whether demo has lost quorum, calls: [survey] }

  - name: a restore that would fail is refused before the question
    given:
      recover.survey: { recommend: survivor }
      recover.plan: { refused: There is no room on host-2. }
    expect: { end: failed, message: There is no room on host-2, waits: [], changes: [] }

  - name: restores from the survivor after one question, and tells people twice
    inputs: { acknowledgeUnreachable: [host-3] }
    given: { recover.survey: { recommend: survivor }, etcd.inspect: { members: [{}] } }
    decide: [approve]
    expect:
      waits: [{ at: consent, message: '/Way: survivor.*off: host-3/' }]
      includes: [survivor.try: { host: host-1 }, etcd.restore: { acknowledgeUnreachable: [host-3] }]
      notices: [has lost quorum, '(method: survivor) finished: done']
      outputs: { way: survivor, lost: what was never written on host-1 }

  - name: restores from the snapshot if a person chooses it, whatever is to be mended
    inputs: { way: snapshot }
    given: { recover.survey: { mendFirst: The disk of host-1 is full. }, etcd.inspect: { members: [{}] } }
    decide: [approve]
    expect:
      includes: [snapshot.distribute: { host: host-9, path: /backups/b1 }, etcd.restore]
      never: [survivor.try]
      outputs: { way: snapshot, lost: what was written after the snapshot }

  - name: a snapshot is restored beside the data before the one question
    inputs: { way: snapshot }
    expect:
      end: waiting
      waits: [{ at: restore/consent, message: '/Two of three.*restore all members from/' }]
      changes: [snapshot.distribute, leases.replace, etcd.restore.stage]

  - name: so is a survivor's data, for which the survivor must stop
    inputs: { way: survivor }
    expect:
      end: waiting
      waits: [{ at: restore/consent, message: The old members are stopped and fenced }]
      includes: [service.stop, survivor.try, snapshot.distribute, etcd.restore.stage]
      never: [dir.setAside, etcd.restore]

  - name: a rejection lifts the fence again
    inputs: { way: survivor }
    decide: [reject]
    expect: { end: rolledBack, includes: [snapshot.discard, service.enable] }

  - name: with prepare=false, the survivor is left alone until approval
    inputs: { way: survivor, prepare: false }
    expect: { end: waiting, waits: [{ at: consent, message: The old members will be fenced }], changes: [] }

  - name: unless the question is to come first
    inputs: { way: snapshot, prepare: false }
    expect: { end: waiting, waits: [{ at: consent, message: 'Way: snapshot' }], changes: [] }

  - name: a chosen start includes members whose last start failed
    inputs: { way: start }
    given: { recover.survey: { startable: [] } }
    decide: [approve]
    expect: { includes: [service.startTogether: { hosts: [host-1, host-2] }] }

  - name: people hear of an abort too
    given: { service.startTogether: { fails: The log is damaged. } }
    decide: [approve, abort]
    expect: { end: aborted, notices: [has lost quorum, 'finished: aborted'] }

  - name: another problem is mended first
    given: { recover.survey: { mendFirst: The disk of host-1 is full. } }
    expect: { end: failed, message: The disk of host-1 is full., notices: [has lost quorum], changes: [] }

  - name: a start needs data
    inputs: { way: start }
    given: { recover.survey: { hosts: [] } }
    expect: { end: failed, message: No stopped member has data, changes: [] }

  - name: so does a survivor
    inputs: { way: survivor }
    given: { recover.survey: { hosts: [] } }
    expect: { end: failed, message: what was never written on host-1, changes: [] }

  - name: a snapshot must be sound
    inputs: { way: snapshot }
    given: { recover.survey: { snapshot: { possible: false, loses: There is no sound backup. } } }
    expect: { end: failed, message: There is no sound backup., changes: [] }
