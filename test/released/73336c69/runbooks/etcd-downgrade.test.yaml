# yaml-language-server: $schema=../docs/runbook-test.schema.json
inputs: { cluster: demo, version: 3.5.35, soak: 0s }

given:
  etcd.inspect:
    - {} # before the run, with 3.6.16
    - members: [{ version: 3.5.35 }, { version: 3.5.35 }, { version: 3.5.35 }]
  etcd.downgrade.check:
    problems: []
    clusterVersion: 3.5.0
    staged: true
    order:
      - { name: etcd-2, host: host-2, id: '2222222222222222', version: 3.6.16 }
      - { name: etcd-1, host: host-1, id: '1111111111111111', version: 3.6.16 }
  etcd.backup: { host: host-3, path: /backups/b1 }

tests:
  - name: the data is converted, then the members change one at a time, the leader last
    expect:
      changes:
        - etcd.downgrade: { action: validate, version: 3.5.35 }
        - etcd.backup
        - etcd.binary.stage: { version: 3.5.35 }
        - etcd.downgrade: { action: enable, version: 3.5.35 }
        - service.stop: { host: host-2, alone: false }
        - etcd.binary.switch: { host: host-2, version: 3.5.35 }
        - service.start: { host: host-2 }
        - etcd.leader.move: { from: etcd-1 }
        - service.stop: { host: host-1 }
        - etcd.binary.switch: { host: host-1, version: 3.5.35 }
        - service.start: { host: host-1 }
      outputs: { from: 3.6.16, to: 3.5.35, clusterVersion: 3.5.0, backup: /backups/b1 }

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
    given: { etcd.downgrade.check: { problems: [It skips a minor version.] } }
    expect: { end: failed, message: It skips a minor version., changes: [] }

  - name: a downgrade that etcd refuses ends the run
    given: { etcd.downgrade: { refused: Another downgrade is in progress. } }
    expect: { end: failed, changes: [etcd.downgrade: { action: validate }] }

  - name: settings that the version does not accept end the run
    given: { etcd.downgrade.check: [{}, { problems: [A flag is unknown.] }] }
    expect: { end: failed, message: A flag is unknown., never: [etcd.downgrade: { action: enable }] }

  - name: so does a program that is missing on a host
    given: { etcd.downgrade.check: { staged: false } }
    expect: { end: failed, message: cannot run on every host, never: [etcd.downgrade: { action: enable }] }

  - name: a cluster of one is asked for its downtime
    given: { etcd.inspect: { members: [{}] } }
    expect: { end: waiting, message: has only one member, changes: [] }

  - name: and its member then stops without a handover
    given:
      etcd.inspect: [{ members: [{}] }, { members: [{ version: 3.5.35 }] }]
      etcd.downgrade.check: { order: [{ name: etcd-1, host: host-1, id: '1111111111111111', version: 3.6.16 }] }
    decide: [approve]
    expect: { includes: [service.stop: { host: host-1, alone: true }], never: [etcd.leader.move] }

  - name: no member stops before its data is converted, and a rollback cancels the downgrade
    given: { etcd.inspect: {} }
    decide: [rollback]
    expect:
      end: rolledBack
      includes: [etcd.downgrade: { action: enable }, etcd.downgrade: { action: cancel }, etcd.inspect]
      never: [service.stop]

  - name: a member that does not become healthy on the version gets its program back
    given:
      etcd.inspect:
        [
          { downgradeTo: 3.5.0 },
          { clusterVersion: 3.5.0, members: [{ storageVersion: 3.5.0 }, { storageVersion: 3.5.0 }] },
        ]
    decide: [rollback]
    expect:
      end: rolledBack
      message: etcd-2 did not become healthy on 3.5.35
      includes:
        - service.start: { host: host-2 }
        - service.stop: { host: host-2 }
        - etcd.binary.restore: { host: host-2 }
        - service.start: { host: host-2 }
        - etcd.inspect
        - etcd.downgrade: { action: cancel }
      never: [service.stop: { host: host-1 }]

  - name: a member with different data holds up the next one
    given:
      etcd.inspect: [{}, { members: [{ version: 3.5.35 }, { version: 3.5.35, hash: deadbeef }] }]
    expect: { end: waiting, message: etcd-2 does not have the same data, never: [service.stop: { host: host-1 }] }

  - name: the run is not done while etcd reports a downgrade
    given:
      etcd.inspect: [{}, { downgradeTo: 3.5.0, members: [{ version: 3.5.35 }, { version: 3.5.35 }] }]
    expect: { end: waiting, includes: [service.start: { host: host-1 }] }
