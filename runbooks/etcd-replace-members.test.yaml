# yaml-language-server: $schema=../docs/runbook-test.schema.json
inputs: { cluster: demo, members: [etcd-3], hosts: [host-4], ask: false }

given:
  # A healthy etcd-3 is replaced by etcd-4. Each `before` is the first inspection in this runbook or a called one.
  before: [members: [{}, {}, {}], members: [{}, {}, {}], members: [{}, {}, {}], members: [{}, {}, {}, {}]]
  etcd.inspect: { members: [{}, {}, { name: etcd-4, id: a4, host: host-4 }] }
  etcd.member.plan:
    problems: []
    lowest: 1
    text: the plan
    steps: [{ member: etcd-3, name: etcd-4, from: host-3, host: host-4, failed: false, text: replace }]
  etcd.member.down: { sshReachable: true, answers: true, reachedFrom: [], ownWrites: '', why: It is silent. }
  etcd.destination.check: { problems: [], otherVersion: false }
  etcd.backup: { path: /backup.db, host: host-1 }
  etcd.member.add: { id: a4, initialCluster: all }
  service.status: { dataDir: absent }

tests:
  - name: a healthy member is replaced once a person has approved the plan
    inputs: { ask: true }
    decide: [approve: consent]
    expect:
      waits: [{ at: consent, message: 'Failure tolerance: 1 now, 1 at its lowest' }]
      includes: [etcd.member.add: { member: etcd-4, host: host-4 }, etcd.member.remove: { member: etcd-3 }]
      outputs: { plan: the plan, lowestMargin: 1, members: [etcd-1, etcd-2, etcd-4], margin: 1, revision: 100 }

  - name: all failed members are removed before the first new one is added
    inputs: { members: [etcd-4, etcd-5], hosts: [host-6, host-5], acknowledgeUnreachable: [host-4] }
    given:
      before:
        - members: [{}, {}, {}, reachable: false, reachable: false]
        - members: [{}, {}, {}, reachable: false, reachable: false]
        - members: [{}, {}, {}, { name: etcd-5, host: host-5, reachable: false }]
        - members: [{}, {}, {}]
      etcd.inspect: { members: [{}, {}, {}, { name: six, id: a6, host: host-6 }, { name: five, id: a5 }] }
      etcd.member.plan:
        steps:
          - { member: etcd-4, name: six, from: host-4, host: host-6, failed: true }
          - { member: etcd-5, name: five, from: host-5, host: host-5, failed: true }
      etcd.member.down: [{ sshReachable: false, answers: false }, {}, { sshReachable: false, answers: false }, {}]
      etcd.member.add: [id: a6, id: a5]
    expect:
      includes:
        - etcd.destination.check: { member: etcd-1, host: host-6, replacing: false, without: [host-4, host-5] }
        - etcd.destination.check: { host: host-5, replacing: true }
        - etcd.member.remove: { member: etcd-4, margin: 0 }
        - etcd.member.remove: { member: etcd-5, margin: 0 }
        - etcd.member.add: { member: six, peerUrls: [] }
        - etcd.member.add: { member: five, peerUrls: ['http://host-5:2380'] }

  - name: a plan that a person rejects
    inputs: { ask: true }
    decide: [reject: consent]
    expect: { end: failed, changes: [] }

  - name: a plan with problems
    given: { etcd.member.plan: { problems: [host-4 is no spare.] } }
    expect: { end: failed, message: 'cannot be replaced: host-4 is no spare', changes: [] }

  - name: no quorum on the way
    given: { etcd.member.plan: { lowest: -1 } }
    expect: { end: failed, message: would lose quorum during the change, changes: [] }

  - name: a healthy member on its own host
    given: { etcd.member.plan: { steps: [{ member: etcd-3, from: host-3, host: host-3, failed: false }] } }
    expect: { end: failed, message: 'Nothing to replace, because these members are healthy: etcd-3', changes: [] }

  - name: a member that runs where SSH cannot reach it
    given: { etcd.member.down: { sshReachable: false } }
    expect: { end: failed, message: etcd-3 may still be running, changes: [] }

  - name: a silent host without a confirmation
    given: { etcd.member.down: { sshReachable: false, answers: false } }
    expect: { end: failed, message: Cannot fence etcd on host-3, changes: [] }

  - name: a host where no member can run
    given: { etcd.destination.check: { problems: [It has data.] } }
    expect: { end: failed, message: 'Cannot run a member on host-4: It has data', changes: [] }

  - name: a rollback before the promotion keeps the old member
    given: { service.join: { fails: etcd ended } }
    decide: [rollback]
    expect: { end: rolledBack, includes: [etcd.member.withdraw: { id: a4 }], never: [etcd.member.remove] }
