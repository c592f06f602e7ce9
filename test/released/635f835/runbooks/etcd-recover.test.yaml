# yaml-language-server: $schema=../docs/runbook-test.schema.json
inputs: { cluster: demo }

given:
  # Three members whose quorum is lost; two of them have their data.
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
    survivor: { possible: true, loses: what was never written on host-1 }
    snapshot: { possible: true, loses: what was written after the snapshot }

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
    given: { recover.survey: { lost: false, why: 'etcd-1 and etcd-2 answer.' } }
    expect: { end: failed, message: has not lost its quorum, calls: [survey] }

  - name: says so when nothing is left
    given: { recover.survey: { recommend: none, because: No data is left., unknown: [] } }
    expect: { end: failed, message: no usable data or backup was found, changes: [] }

  - name: the members were started and do not serve
    given:
      gate-3: { leader: '', members: [{ name: etcd-1, healthy: false }, { name: etcd-2, healthy: false }] }
    decide: [approve: consent]
    expect:
      end: waiting
      message: cluster still has no quorum
      waits: [consent, { at: gate-3, offers: [retry, abort], withheld: { rollback: nothing to roll back } }]
