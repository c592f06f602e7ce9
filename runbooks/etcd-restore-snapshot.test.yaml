# yaml-language-server: $schema=../docs/runbook-test.schema.json
inputs: { cluster: demo, acknowledgeUnreachable: [host-3], approved: true, stable: 0s }

given:
  # etcd-1 is still running, etcd-2 has lost its disk, and the spare host-4 replaces host-3.
  recover.survey:
    lost: true
    recommend: snapshot
    clusterId: c1a5
    owner: etcd:etcd
    knownRevision: 120
    knownIndex: 150
    whyRevisionUnknown: ''
    rejected: []
    unknown: []
    snapshot: { possible: true, host: host-9, path: /backups/b1, revision: 100 }
    backups: [{ sha256: aa11, clusterId: c1a5, keys: 40, takenAt: '2026-01-01T00:00:00Z' }]
    hosts:
      - { host: host-1, member: etcd-1, reachable: true, service: running, data: there, clusterId: c1a5, term: 7 }
      - { host: host-2, member: etcd-2, reachable: true, service: stopped, data: none }
      - { host: host-3, member: etcd-3, reachable: false, service: unknown, data: unknown }
      - { host: host-4, member: '', reachable: true, service: stopped, data: none }
      - { host: host-5, member: '', reachable: true, service: stopped, data: none }
  recover.plan:
    seats:
      - { member: etcd-1, former: etcd-1, host: host-1, from: host-1, model: host-1, moved: false }
      - { member: etcd-2, former: etcd-2, host: host-2, from: host-2, model: host-2, moved: false }
      - { member: etcd-3, former: etcd-3, host: host-4, from: host-3, model: host-1, moved: true }
    hosts: [host-1, host-2, host-4]
    newPrograms: [host-4]
    left: []
    initialCluster: all-three
    token: fresh
    at: { etcd-1: host-1, etcd-2: host-2, etcd-3: host-4 }
  snapshot.distribute: { paths: { host-1: /tmp/s1, host-2: /tmp/s2, host-4: /tmp/s4 }, sha256: aa11, hashed: true }
  snapshot.verify: { ok: true, revision: 100, totalKey: 41, storageVersion: 3.6.0 }
  etcd.inspect: { revision: 1000000100, members: [{}, {}, { host: host-4 }] }
  etcd.keys.count: { keys: 40 }
  etcd.backup: { host: host-9, path: /backups/b2 }
  changes.apply: { point: { path: '' }, refusesLogin: false }
  recover.recheck: { problems: [], withData: [] }
  backup.point: { changesPath: '' }

tests:
  - name: old members are fenced, then all are restored from the newest backup and start together
    expect:
      includes:
        - recover.survey: { verify: 1 }
        - etcd.binary.match: { host: host-4, from: host-1 }
        - snapshot.distribute: { host: host-9, path: /backups/b1, to: [host-1, host-2, host-4] }
        - snapshot.verify: { host: host-1, path: /tmp/s1, others: [host-1, host-2, host-4] }
        - etcd.restore.stage: { member: etcd-2, host: host-2, path: /tmp/s2 }
        - recover.recheck
        - service.stop: { host: host-1 }
        - service.disable: { host: host-1 }
        - dir.setAside: { host: host-1 }
        - etcd.config.write:
            { host: host-4, from: host-1, initialCluster: all-three, token: fresh, settings: { force-new-cluster: '' } }
        - etcd.restore: { member: etcd-3, host: host-4, path: /tmp/s4, bumpBy: 1000000000, owner: 'etcd:etcd' }
        - service.enable: { host: host-4 }
        - service.startTogether: { hosts: [host-1, host-2, host-4] }
        - inventory.remove: { member: etcd-3, keepHost: false, formerId: c1a5 }
        - inventory.add: { member: etcd-3, host: host-4 }
        - etcd.keys.count: { revision: 1000000100 }
        - etcd.probe.write
        - snapshot.discard: { hosts: [host-1, host-2, host-4] }
        - etcd.backup
        - haproxy.backends
      never: [service.stop: { host: host-3 }, service.stop: { host: host-5 }, dir.setAside: { host: host-2 }]
      outputs:
        snapshot: host-9:/backups/b1
        lost: 'After revision 100: 20 revisions, up to 120.'
        lostRevisions: 20
        members: [etcd-1 on host-1, etcd-2 on host-2, etcd-3 on host-4]
        backup: /backups/b2

  - name: the question says what is lost and where the members run, and a no removes what was prepared
    inputs: { approved: false }
    given: { recover.survey: { recommend: start, because: Two have their data., rejected: [b0 is broken.] } }
    decide: [reject]
    expect:
      end: rolledBack
      waits:
        - at: consent
          message: '/etcd-3 on host-4.*NOTHING NEEDS TO BE LOST.*20 revisions, up to 120.*off: host-3.*b0 is broken/'
      includes: [etcd.restore.stage, snapshot.discard: { hosts: [host-1, host-2, host-4] }]
      never: [service.stop]

  - name: a yes does not count if the cluster has served meanwhile
    inputs: { approved: false }
    given: { recover.recheck: { problems: [The log on host-1 has 50 later entries.] } }
    decide: [approve]
    expect:
      end: rolledBack
      message: '/has changed since.*50 later entries/'
      includes:
        [
          recover.recheck:
            {
              choice: { way: snapshot },
              hosts: [host-1, host-2],
              knownIndex: 150,
              logs: [{ host: host-1, term: 7 }, {}, {}, {}, {}],
            },
        ]
      never: [service.stop, service.disable]

  - name: data that has appeared meanwhile is set aside too
    given: { recover.recheck: { withData: [host-1, host-2] } }
    expect: { includes: [dir.setAside: { host: host-2 }] }

  - name: a cancel removes what was prepared
    inputs: { approved: false }
    decide: [cancel]
    expect: { end: cancelled, includes: [etcd.restore.stage, snapshot.discard], never: [service.stop] }

  - name: a loss that nobody can know is not given as a number
    given: { recover.survey: { whyRevisionUnknown: host-3 does not answer. } }
    expect:
      outputs:
        lost: 'After revision 100: an unknown number of revisions, at least 20 revisions up to 120. host-3 does not answer.'
        lostRevisions: -1

  - name: nor is that of a backup with another cluster ID
    given: { recover.survey: { clusterId: b0b0, knownRevision: 90 } }
    expect: { outputs: { lostRevisions: -1 } }

  - name: a snapshot with everything loses nothing
    given: { recover.survey: { knownRevision: 100 } }
    expect: { outputs: { lost: '', lostRevisions: 0 } }

  - name: the revision rises by twice what may have been written, if that is more than bump
    inputs: { bump: 10 }
    expect: { includes: [etcd.restore.stage: { bumpBy: 100 }, etcd.restore: { bumpBy: 100 }] }

  - name: bump 0 keeps the revision
    inputs: { bump: 0 }
    expect: { includes: [etcd.restore: { bumpBy: 0 }, etcd.keys.count: { revision: 100 }] }

  - name: a named snapshot without a manifest may count one key too many
    inputs: { snapshotHost: host-2, snapshotPath: /root/s.db }
    given: { recover.survey: { backups: [] } }
    expect:
      includes: [recover.survey: { verify: 0 }, snapshot.distribute: { host: host-2, path: /root/s.db }]
      outputs: { snapshot: 'host-2:/root/s.db', snapshotTakenAt: an unknown time }

  - name: a member without a host leaves the inventory
    given: { recover.plan: { left: [etcd-5] } }
    expect: { includes: [inventory.remove: { member: etcd-5, formerId: c1a5 }], outputs: { left: [etcd-5] } }

  - name: an unknown quorum is refused
    given: { recover.survey: { lost: false, verdict: unknown, why: etcd-1 rejects requests. } }
    expect: { end: failed, message: Cannot determine whether demo has lost quorum, changes: [] }

  - name: a quorum that lives is refused
    given: { recover.survey: { lost: false, verdict: 'no', why: etcd-1 leads., instead: Use etcd-inspect. } }
    expect: { end: failed, message: 'has not lost its quorum: etcd-1 leads. Use etcd-inspect.', changes: [] }

  - name: a snapshot needs its host
    inputs: { snapshotPath: /root/s.db }
    expect: { end: failed, message: Set both snapshotHost and snapshotPath, changes: [] }

  - name: it needs a backup
    given: { recover.survey: { snapshot: { possible: false, loses: No sound backup was found. } } }
    expect: { end: failed, message: No sound backup was found, changes: [] }

  - name: it needs a host
    given: { recover.survey: { hosts: [] } }
    expect: { end: failed, message: All hosts of demo are unreachable, changes: [] }

  - name: a damaged snapshot is removed again, and no member stops
    given: { snapshot.verify: { ok: false, why: It is incomplete. } }
    expect: { end: rolledBack, message: It is incomplete., includes: [snapshot.discard], never: [service.stop] }

  - name: so it is if the restore beside the data fails
    given: { etcd.restore.stage: { fails: The disk is full. } }
    expect: { end: rolledBack, message: The disk is full., never: [service.stop] }

  - name: members that keep the old cluster ID are rolled back, and only what ran starts again
    given: { etcd.inspect: { clusterId: c1a5 } }
    decide: [rollback]
    expect:
      end: rolledBack
      message: The restored members did not become healthy
      includes:
        - service.startTogether
        - service.stop: { host: host-4 }
        - service.disable: { host: host-1 }
        - dir.deactivate: { host: host-1 }
        - etcd.config.restore: { host: host-1 }
        - dir.restore: { host: host-1 }
        - service.enable: { host: host-1 }
        - service.start: { host: host-1, acknowledgeUnreachable: [host-3] }
        - snapshot.discard
        - etcd.binary.restore: { host: host-4 }
      never: [service.start: { host: host-2 }, inventory.remove]

  - name: missing keys stop the run, and there is no way back
    given: { etcd.keys.count: { keys: 39 } }
    expect: { end: waiting, message: 'has 40 keys, but the cluster has 39', never: [etcd.probe.write] }

  - name: the alarm NOSPACE of a snapshot is cleared before the first write
    given: { etcd.inspect: { alarms: [NOSPACE on etcd-1] } }
    expect:
      includes: [etcd.defragment: { member: etcd-3, outage: true }, etcd.alarm.disarm, etcd.probe.write]
      outputs: { alarm: '' }

  - name: an alarm that stays is reported, and the run goes on
    given: { etcd.inspect: { alarms: [NOSPACE on etcd-1] }, etcd.alarm.disarm: { refused: It is still full. } }
    expect: { notices: ['/is blocking writes.*It is still full/'], never: [etcd.probe.write] }

  - name: a backup that fails afterwards is reported, and the run goes on
    given: { etcd.backup: { fails: host-9 does not answer. } }
    expect: { notices: [has no backup yet], includes: [haproxy.backends], outputs: { backup: '' } }

  - name: a database without a hash needs a yes of its own
    given: { snapshot.distribute: { hashed: false, unknown: [It has NO HASH.] } }
    decide: [rollback]
    expect: { end: rolledBack, waits: [{ at: consent, message: It has NO HASH. }] }

  - name: the changes of the continuous backup are added, and count against the loss
    given:
      recover.survey: { point: { host: host-9, path: /backups/b1, clusterId: c1a5, revision: 118 } }
      backup.point: { host: host-9, path: /backups/b1, changesPath: c, revision: 118, wholeUntil: then }
      changes.apply: { path: /tmp/later, keys: 40 }
      snapshot.distribute: { backups: [{ sha256: aa11, clusterId: c1a5, revision: 118, keys: 40 }] }
    expect:
      includes: [changes.apply: { host: host-1 }, snapshot.distribute: { host: host-1, path: /tmp/later }]
      outputs: { snapshot: 'host-9:/backups/b1', lostRevisions: 2, wholeUntil: then }

  - name: if they end earlier than was approved, the run asks again
    given:
      recover.survey: { point: { host: host-9, path: /backups/b1, clusterId: c1a5, revision: 118 } }
      backup.point: { host: host-9, path: /backups/b1, revision: 100, text: A piece is damaged. }
    decide: [rollback]
    expect: { end: rolledBack, waits: [{ at: consent, message: A piece is damaged. }] }
