# yaml-language-server: $schema=../docs/runbook-test.schema.json
inputs: { cluster: demo, version: 3.7.3, soak: 0s }

given:
  etcd.inspect:
    - {} # before the run, with 3.6.16
    - members: [{ version: 3.7.3 }, { version: 3.7.3 }, { version: 3.7.3 }]
  etcd.upgrade.check:
    kind: minor
    problems: []
    warnings: []
    clusterVersion: 3.7.0
    storageVersion: 3.7.0
    staged: true
    oldLogs: []
    order:
      - { name: etcd-2, host: host-2, id: '2222222222222222', version: 3.6.16 }
      - { name: etcd-1, host: host-1, id: '1111111111111111', version: 3.6.16 }
  etcd.backup: { host: host-3, path: /backups/b1 }

tests:
  - name: members change one at a time, the leader last and after an approval
    decide: [approve]
    expect:
      changes:
        - etcd.backup
        - etcd.binary.stage: { version: 3.7.3 }
        - service.stop: { host: host-2, alone: false }
        - etcd.binary.switch: { host: host-2, version: 3.7.3 }
        - service.start: { host: host-2 }
        - etcd.leader.move: { from: etcd-1 }
        - service.stop: { host: host-1 }
        - etcd.binary.switch: { host: host-1, version: 3.7.3 }
        - service.start: { host: host-1 }
        - etcd.backup
      outputs: { from: 3.6.16, to: 3.7.3, clusterVersion: 3.7.0, backup: /backups/b1 }

  - name: the last member waits for that approval
    expect: { end: waiting, message: etcd-1 is the last member, never: [service.stop: { host: host-1 }] }

  - name: a patch needs no approval
    given: { etcd.upgrade.check: { kind: patch } }
    expect: { waits: [] }

  - name: logs that the version cannot read are renewed first
    inputs: { ask: false }
    given: { etcd.upgrade.check: [{ oldLogs: [etcd-2] }, {}] }
    expect: { includes: [etcd.log.renew, etcd.upgrade.check: { again: true }, service.stop] }

  - name: logs that stay unreadable end the run
    given: { etcd.upgrade.check: { oldLogs: [etcd-2] } }
    expect: { end: failed, message: The raft log of etcd-2, never: [service.stop] }

  - name: a cluster with a problem is refused
    given: { etcd.inspect: { members: [{}, {}, { reachable: false }] } }
    expect: { end: failed, message: etcd-3 does not answer, changes: [] }

  - name: members with different data are refused
    given: { etcd.inspect: { members: [{}, {}, { hash: deadbeef }] } }
    expect: { end: failed, message: different data, changes: [] }

  - name: a cluster of two cannot spare a member
    given: { etcd.inspect: { members: [{}, {}] } }
    expect: { end: failed, message: would lose its quorum, changes: [] }

  - name: etcd that cannot be stopped is refused
    given: { service.status: { refused: It is a static pod. } }
    expect: { end: failed, message: It is a static pod., changes: [] }

  - name: a version that cannot be reached is refused
    given: { etcd.upgrade.check: { problems: [It skips a minor version.] } }
    expect: { end: failed, message: It skips a minor version., changes: [] }

  - name: a program that cannot be installed ends the run
    given: { etcd.binary.stage: { fails: The digests differ. } }
    expect: { end: failed, message: The digests differ., never: [service.stop] }

  - name: settings that the version does not accept end the run
    given: { etcd.upgrade.check: [{}, { problems: [A flag is unknown.] }] }
    expect: { end: failed, message: A flag is unknown., never: [service.stop] }

  - name: so does a program that is missing on a host
    given: { etcd.upgrade.check: { staged: false } }
    expect: { end: failed, message: cannot run on every host, never: [service.stop] }

  - name: a cluster of one is asked for its downtime
    given: { etcd.inspect: { members: [{}] } }
    expect: { end: waiting, message: '/only one member.*Only etcd-downgrade can undo this/', changes: [] }

  - name: and its member then stops without a handover
    given:
      etcd.inspect: [{ members: [{}] }, { members: [{ version: 3.7.3 }] }]
      etcd.upgrade.check: { order: [{ name: etcd-1, host: host-1, id: '1111111111111111', version: 3.6.16 }] }
    decide: [approve]
    expect: { includes: [service.stop: { host: host-1, alone: true }], never: [etcd.leader.move] }

  - name: no member stops while there is an alarm
    given: { etcd.inspect: [{}, { alarms: [NOSPACE] }] }
    expect: { end: waiting, never: [service.stop] }

  - name: a member that does not become healthy on the version is rolled back
    given: { etcd.inspect: {} }
    decide: [rollback]
    expect:
      end: rolledBack
      message: etcd-2 did not become healthy on 3.7.3
      changes:
        - etcd.backup
        - etcd.binary.stage
        - service.stop: { host: host-2 }
        - etcd.binary.switch: { host: host-2 }
        - service.start: { host: host-2 }
        - service.stop: { host: host-2 }
        - etcd.binary.restore: { host: host-2 }
        - service.start: { host: host-2 }

  - name: a member with different data holds up the next one
    given: { etcd.inspect: [{}, { agree: false, members: [{}, { version: 3.7.3 }, {}] }] }
    expect: { end: waiting, message: etcd-2 does not have the same data, never: [service.stop: { host: host-1 }] }

  - name: the rollback is withdrawn if the version of the cluster has risen
    given: { service.start: { unknown: The connection broke. } }
    decide: [rollback: start]
    expect: { end: waiting, waits: [start, start], never: [etcd.binary.restore] }

  - name: and if no member reports that version
    given: { etcd.inspect: [{}, { clusterVersion: '' }], service.start: { unknown: The connection broke. } }
    decide: [rollback: start]
    expect: { end: waiting, waits: [start, start], never: [etcd.binary.restore] }

  - name: the old program is not put back if the version rose just before the stop
    given:
      etcd.inspect: [{}, {}, {}, { clusterVersion: 3.7.0 }]
      service.start: { unknown: The connection broke. }
    decide: [rollback: start]
    expect: { end: waiting, message: just before etcd-2 stopped, never: [etcd.binary.restore] }

  - name: a cluster whose data stays at the old version waits for a person
    inputs: { ask: false }
    given: { etcd.upgrade.check: { storageVersion: 3.8.0 } }
    expect: { end: waiting, message: storage version did not reach 3.7.0 }

  - name: there is no way back once the version has risen
    inputs: { ask: false }
    given: { etcd.backup: [{}, { fails: The disk is full. }] }
    expect:
      end: waiting
      waits: [{ at: afterwards, offers: [retry, abort], withheld: { rollback: use etcd-downgrade } }]

  - name: a member that its host has started again before the switch is restarted
    inputs: { ask: false }
    given: { service.start: { wasRunning: true } }
    expect: { includes: [etcd.binary.switch, service.start, service.restart] }

  - name: a rollback restarts a member that its host has started with the new version
    given:
      etcd.inspect: {}
      etcd.binary.switch: { fails: The host lost power. }
      service.start: { wasRunning: true }
    decide: [rollback]
    expect: { end: rolledBack, includes: [etcd.binary.restore, service.start, service.restart] }
