# yaml-language-server: $schema=../docs/runbook-test.schema.json
inputs: { cluster: demo }

given:
  etcd.inspect: { members: [{}, {}, {}] }
  etcd.backup: { host: host-9, path: /backups/b1, revision: 120 }

tests:
  - name: all members stop after a backup
    decide: [approve]
    expect:
      changes: [etcd.backup, service.stopTogether: { hosts: [host-1, host-2, host-3], outage: true }]
      outputs: { backup: /backups/b1 }

  - name: a no changes nothing
    decide: [reject]
    expect: { end: failed, changes: [] }

  - name: a cluster with problems is not stopped
    given: { etcd.inspect: { members: [{}, {}, { healthy: false }] } }
    expect: { end: failed, message: The cluster must be healthy, changes: [] }

  - name: nothing stops without a backup
    inputs: { approved: true }
    given: { etcd.backup: { fails: The disk is full. } }
    expect: { end: waiting, never: [service.stopTogether] }

  - name: a rollback starts the members that a failed stop has left down
    inputs: { approved: true }
    given: { service.stopTogether: { unknown: host-3 does not answer. } }
    decide: [rollback]
    expect: { end: rolledBack, changes: [etcd.backup, service.stopTogether, service.startTogether] }
