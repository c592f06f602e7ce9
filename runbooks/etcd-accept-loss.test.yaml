# yaml-language-server: $schema=../docs/runbook-test.schema.json
inputs: { cluster: demo }

given:
  etcd.survey:
    summary: 'demo: 1 of 2 members healthy'
    advice: [No action is needed.]
    findings: [{ code: writes-lost, evidence: [{ fact: newer, value: the data on host-2 }] }]
    hosts: [{ host: host-1, member: etcd-1, reachable: true }, { host: host-2, member: etcd-2, reachable: true }]
    etcd: { byName: { etcd-1: { healthy: true }, etcd-2: { healthy: false } } }
    history:
      timeline: c1a5
      served: { host: host-1, revision: 4 }
      copies: [{ kind: member, host: host-2, memberId: a2, lost: true }]
    workHost: ''
  timeline.begin: { timeline: c1a5-1 }
  etcd.backup: { host: host-9, path: /backups/b1 }

tests:
  - name: the loss is recorded on the healthy members, and a backup follows
    decide: [approve]
    expect:
      waits: [{ at: consent, message: the data on host-2 }]
      changes: [timeline.begin: { hosts: [host-1], givenUp: [host-2/a2] }, etcd.backup]

  - name: a failed backup is not claimed
    given: { etcd.backup: { fails: The disk is full. } }
    decide: [approve]
    expect: { end: done, outputs: { summary: { contains: has no backup yet } } }

  - name: a rejection records nothing
    decide: [reject]
    expect: { end: failed, changes: [] }

  - name: there must be a loss to accept
    given: { etcd.survey: { findings: [] } }
    expect: { end: failed, message: not known to be serving with lost writes, changes: [] }

  - name: and a healthy member to record it on
    given: { etcd.survey: { hosts: [] } }
    expect: { end: failed, message: No healthy member, changes: [] }

  - name: a rollback removes the record
    given: { timeline.begin: { unknown: host-1 does not answer. } }
    decide: [approve, rollback]
    expect: { end: rolledBack, changes: [timeline.begin, timeline.cancel] }
