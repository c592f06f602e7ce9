# yaml-language-server: $schema=../docs/runbook-test.schema.json
inputs: { cluster: demo, acknowledgeUnreachable: [host-3], approved: true, stable: 0s }

given:
  # etcd-1 is still running, etcd-2 has lost its disk, and the spare host-4 replaces host-3.
  recover.survey:
    lost: true
    diagnosis: { method: restore }
    clusterId: c1a5
    owner: etcd:etcd
    voters: 3
    unreachable: [host-3]
    hosts:
      - { host: host-1, member: etcd-1, reachable: true, answers: true, service: running, data: there }
      - { host: host-2, member: etcd-2, reachable: true, service: stopped, data: none }
      - { host: host-3, member: etcd-3, reachable: false, service: unknown, data: unknown }
      - { host: host-4, member: '', reachable: true, service: stopped, data: none }
      - { host: host-5, member: '', reachable: true, service: stopped, data: none }
    copies:
      - kind: survivor
        host: host-1
        standing: candidate
        evidence: read
        clusterId: c1a5
        memberId: a1
        revision: 120
        log: { term: 2, index: 150, commit: 150 }
        versus: { 'host-9:/backups/b1': related }
      - kind: backup
        host: host-9
        path: /backups/b1
        standing: candidate
        evidence: read
        clusterId: c1a5
        revision: 100
        takenAt: '2026-01-01T00:00:00Z'
        versus: { host-1: related }
        keys: 40
  etcd.member.down: { ownWrites: '' }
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
  snapshot.distribute:
    paths: { host-1: /tmp/s1, host-2: /tmp/s2, host-4: /tmp/s4 }
    sha256: aa11
    hashed: true
    backups: [{ revision: 100, keys: 40 }]
  snapshot.verify: { ok: true, own: true, revision: 100, totalKey: 41, storageVersion: 3.6.0 }
  etcd.inspect: { revision: 1000000100, members: [{}, {}, { host: host-4 }] }
  etcd.keys.count: { keys: 40 }
  etcd.backup: { host: host-9, path: /backups/b2 }
  changes.apply: { point: { path: '' }, refusesLogin: false }
  recover.recheck: { problems: [], withData: [] }
  etcd.restore.writes: { keys: [] }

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
        - inventory.remove:
            { member: etcd-3, keepHost: false, formerId: c1a5, successor: { member: etcd-3, host: host-4 } }
        - etcd.keys.count: { revision: 1000000100 }
        - etcd.probe.write
        - snapshot.discard: { hosts: [host-1, host-2, host-4] }
        - etcd.backup
        - haproxy.backends
      never: [service.stop: { host: host-3 }, service.stop: { host: host-5 }, dir.setAside: { host: host-2 }]
      outputs:
        snapshot: host-9:/backups/b1
        lostAfterRevision: 100
        knownRevision: 120
        lostRevisions: -1
        members: [etcd-1 on host-1, etcd-2 on host-2, etcd-3 on host-4]
        backup: /backups/b2

  - name: the question says what is lost and where the members run, and a no removes what was prepared
    inputs: { approved: false }
    given: { recover.survey: { diagnosis: { method: start }, rejected: [b0 is broken.] } }
    decide: [reject]
    expect:
      end: rolledBack
      waits:
        - at: consent
          message: '/etcd-3 on host-4.*NOTHING NEEDS TO BE LOST.*at least 20 revisions, after revision 100.*off: host-3.*b0 is broken/'
      includes: [etcd.restore.stage, snapshot.discard: { hosts: [host-1, host-2, host-4] }]
      never: [service.stop]

  - name: a yes does not count if the cluster has served meanwhile
    inputs: { approved: false }
    given: { recover.recheck: { problems: [The log on host-1 has 50 later entries.] } }
    decide: [approve]
    expect:
      end: rolledBack
      message: '/has changed since.*50 later entries/'
      includes: [recover.recheck: { decision: { source: { kind: backup, revision: 100 } } }]
      never: [service.stop, service.disable]

  - name: data that has appeared meanwhile is set aside too
    given: { recover.recheck: { withData: [host-1, host-2] } }
    expect: { includes: [dir.setAside: { host: host-2 }] }

  - name: a cancel removes what was prepared
    inputs: { approved: false }
    decide: [cancel]
    expect: { end: cancelled, includes: [etcd.restore.stage, snapshot.discard], never: [service.stop] }

  - name: the revision rises by twice what may have been written, if that is more than bump
    inputs: { bump: 10 }
    expect: { includes: [etcd.restore.stage: { bumpBy: 100 }, etcd.restore: { bumpBy: 100 }] }

  - name: bump 0 keeps the revision
    inputs: { bump: 0 }
    expect: { includes: [etcd.restore: { bumpBy: 0 }, etcd.keys.count: { revision: 100 }] }

  - name: a named snapshot without a manifest may count one key too many
    inputs: { snapshotHost: host-2, snapshotPath: /root/s.db }
    given:
      recover.survey: { named: { kind: backup, host: host-2, path: /root/s.db, evidence: claimed } }
      snapshot.distribute: { backups: [] }
    expect:
      includes: [recover.survey: { verify: 0 }, snapshot.distribute: { host: host-2, path: /root/s.db }]
      outputs: { snapshot: 'host-2:/root/s.db', snapshotTakenAt: an unknown time }

  - name: a member without a host leaves the inventory
    given: { recover.plan: { left: [etcd-5] } }
    expect: { includes: [inventory.remove: { member: etcd-5, formerId: c1a5 }], outputs: { left: [etcd-5] } }

  - name: a cluster with quorum is refused, even if it serves the wrong data
    given: { recover.survey: { lost: false, why: etcd-1 leads. } }
    expect: { end: failed, message: '/has not lost its quorum: etcd-1 leads.*etcd-recover/', changes: [] }

  - name: a damaged snapshot is removed again, and no member stops
    given: { snapshot.verify: { ok: false, why: It is incomplete. } }
    expect: { end: rolledBack, message: It is incomplete., includes: [snapshot.discard], never: [service.stop] }

  - name: a failed restore beside the data rolls back before the approval
    inputs: { approved: false }
    given: { etcd.restore.stage: { fails: The disk is full. } }
    expect: { end: rolledBack, message: The disk is full., never: [service.stop] }

  - name: a snapshot of other members is refused
    given: { snapshot.verify: { ok: false, whole: true, fits: true, own: false, why: It lists others. } }
    expect: { end: rolledBack, message: It lists others., never: [service.stop] }

  - name: unless otherNames accepts it
    inputs: { otherNames: true }
    given: { snapshot.verify: { ok: false, whole: true, fits: true, own: false, why: It lists others. } }
    expect: { waits: [], includes: [etcd.restore] }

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

  - name: a rollback is refused once clients have written to the restored cluster
    given: { etcd.inspect: { clusterId: c1a5 }, etcd.restore.writes: { keys: ['"order"'] } }
    decide: [rollback]
    expect:
      end: waiting
      waits: [up, up]
      includes: [etcd.restore.writes: { hosts: [host-1, host-2, host-4] }]
      never: [dir.deactivate, dir.restore]

  - name: so it is if they write while the members stop
    given: { etcd.inspect: { clusterId: c1a5 }, etcd.restore.writes: [{ keys: [] }, { keys: ['"order"'] }] }
    decide: [rollback]
    expect: { end: waiting, message: A rollback would lose the writes, never: [dir.deactivate, dir.restore] }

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
    given: { snapshot.distribute: { hashed: false } }
    decide: [rollback]
    expect: { end: rolledBack, waits: [{ at: consent, message: The snapshot has NO HASH }] }

  - name: the changes of the continuous backup are added, and count against the loss
    given:
      recover.survey:
        claimedRevision: 118
        copies:
          - kind: survivor
            host: host-1
            standing: candidate
            evidence: read
            clusterId: c1a5
            memberId: a1
            revision: 120
            log: { term: 2, index: 150, commit: 150 }
            versus: { 'host-9:/backups/b1': related }
          - kind: backup
            host: host-9
            path: /backups/b1
            standing: candidate
            evidence: read
            clusterId: c1a5
            revision: 118
            takenAt: '2026-01-01T00:00:00Z'
            versus: { host-1: related }
            point: { host: host-9, path: /backups/b1, clusterId: c1a5, revision: 118 }
      backup.point:
        { host: host-9, path: /backups/b1, clusterId: c1a5, changesPath: c, revision: 118, wholeUntil: then }
      changes.apply: { path: /tmp/later, keys: 40 }
      snapshot.distribute: { backups: [{ sha256: aa11, clusterId: c1a5, revision: 118, keys: 40 }] }
    expect:
      includes: [changes.apply: { host: host-1 }, snapshot.distribute: { host: host-1, path: /tmp/later }]
      outputs: { snapshot: 'host-9:/backups/b1', lostAfterRevision: 118, wholeUntil: then }

  - name: if they end earlier than was approved, the run asks again
    given:
      recover.survey:
        claimedRevision: 118
        copies:
          - kind: survivor
            host: host-1
            standing: candidate
            evidence: read
            clusterId: c1a5
            memberId: a1
            revision: 120
            log: { term: 2, index: 150, commit: 150 }
            versus: { 'host-9:/backups/b1': related }
          - kind: backup
            host: host-9
            path: /backups/b1
            standing: candidate
            evidence: read
            clusterId: c1a5
            revision: 118
            takenAt: '2026-01-01T00:00:00Z'
            versus: { host-1: related }
            point: { host: host-9, path: /backups/b1, clusterId: c1a5, revision: 118 }
      backup.point:
        { host: host-9, path: /backups/b1, clusterId: c1a5, changesPath: '', revision: 100, text: A piece is damaged. }
    decide: [rollback]
    expect: { end: rolledBack, waits: [{ at: consent, message: A piece is damaged. }] }
