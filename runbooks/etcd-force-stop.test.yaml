# yaml-language-server: $schema=../docs/runbook-test.schema.json
inputs: { cluster: demo }

given:
  etcd.survey:
    summary: 'demo: 2 of 3 members healthy'
    advice: [Mount the disk.]
    hosts:
      - { host: host-1, member: etcd-1, reachable: true, service: running, leftOut: false }
      - { host: host-2, member: etcd-2, reachable: true, service: stopped, leftOut: false }
      - { host: host-3, member: etcd-3, reachable: false, service: unknown }
    history: { copies: [] }
  service.stopServing: { backups: ['host-1:/b1'] }

tests:
  - name: the reachable members stop after an approval
    decide: [approve]
    expect:
      changes: [service.stopServing: { hosts: [host-1, host-2] }]
      outputs: { backups: ['host-1:/b1'] }

  - name: a rejection changes nothing
    decide: [reject]
    expect: { end: failed, changes: [] }

  - name: it needs a reachable host
    given: { etcd.survey: { hosts: [] } }
    expect: { end: failed, message: No host of demo is reachable, changes: [] }

  - name: a rollback starts only the members that were running
    given: { service.stopServing: { unknown: host-2 does not answer. } }
    decide: [approve, rollback]
    expect: { end: rolledBack, includes: [service.startTogether: { hosts: [host-1] }] }

  - name: a spare stops too if it runs a member of the cluster, unless a recovery has left it out
    given:
      etcd.survey:
        etcd: { clusterId: c1a5 }
        hosts:
          - { host: host-4, member: '', reachable: true, service: running, clusterId: c1a5, leftOut: false }
          - { host: host-5, member: '', reachable: true, service: running, clusterId: b0b0, leftOut: false }
          - { host: host-6, member: '', reachable: true, service: running, clusterId: c1a5, leftOut: true }
    decide: [approve]
    expect: { changes: [service.stopServing: { hosts: [host-4] }] }
