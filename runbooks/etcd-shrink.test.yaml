# yaml-language-server: $schema=../docs/runbook-test.schema.json
inputs: { cluster: demo, size: 3, ask: false }

given:
  # Each `before` is the first inspection in this runbook or in a member removal.
  before:
    - members: [{}, {}, {}, reachable: false, reachable: false]
    - members: [{}, {}, {}, reachable: false, reachable: false]
    - members: [{}, {}, {}, reachable: false]
  etcd.member.plan:
    problems: []
    lowest: 1
    margin: 1
    voters: 3
    text: the plan
    steps: [{ member: etcd-5, from: host-5, text: first }, { member: etcd-4, from: host-4, text: second }]
  etcd.member.down: { sshReachable: true, answers: true, reachedFrom: [], ownWrites: '', why: It is silent. }
  service.status: { dataDir: absent }

tests:
  - name: the members go one after another, once a person has approved the plan
    inputs: { ask: true }
    decide: [approve: consent]
    expect:
      waits: [{ at: consent, message: shrink demo from 5 to 3 voting members }]
      includes:
        - etcd.member.plan: { change: shrink, members: [], size: 3, even: false }
        - etcd.member.remove: { member: etcd-5, margin: 0 }
        - inventory.remove: { member: etcd-5 }
        - etcd.member.remove: { member: etcd-4, margin: 0 }
      outputs: { plan: the plan, removed: [etcd-5, etcd-4], members: [etcd-1, etcd-2, etcd-3], voters: 3, margin: 1 }

  - name: the question warns if no failure will be tolerated
    inputs: { ask: true }
    given: { etcd.member.plan: { margin: 0 } }
    decide: [reject: consent]
    expect: { end: failed, waits: [{ at: consent, message: 'WARNING: no failure will be tolerated' }] }

  - name: a confirmation holds only for its host
    inputs: { acknowledgeUnreachable: [host-5] }
    given:
      etcd.member.down: [{ sshReachable: false, answers: false }, {}, { sshReachable: false, answers: false }, {}]
    expect: { includes: [service.stop: { host: host-4 }], never: [service.stop: { host: host-5 }] }

  - name: a plan that a person rejects
    inputs: { ask: true }
    decide: [reject: consent]
    expect: { end: failed, changes: [] }

  - name: both members and a size
    inputs: { members: [etcd-5] }
    expect: { end: failed, message: either members or size, calls: [] }

  - name: neither members nor a size
    inputs: { size: 0 }
    expect: { end: failed, message: either members or size, calls: [] }

  - name: a plan with problems
    given: { etcd.member.plan: { problems: [Two are even.] } }
    expect: { end: failed, message: 'demo cannot shrink: Two are even', changes: [] }

  - name: no quorum on the way
    given: { etcd.member.plan: { lowest: -1 } }
    expect: { end: failed, message: would lose quorum during the change, changes: [] }

  - name: the last member runs where SSH cannot reach it
    given: { etcd.member.down: [{}, sshReachable: false] }
    expect: { end: failed, message: etcd-4 may still be running, changes: [] }

  - name: a silent host without a confirmation
    given: { etcd.member.down: { sshReachable: false, answers: false } }
    expect: { end: failed, message: Cannot fence etcd on host-5, changes: [] }

  - name: a second removal that fails holds the run
    given: { etcd.member.remove: [{}, refused: no quorum] }
    expect: { end: waiting, waits: [{ at: remove, failure: no quorum }], never: [inventory.remove: { member: etcd-4 }] }

  - name: different data at the end holds the run
    given: { after: { agree: false } }
    expect: { end: waiting, waits: [{ at: after, withheld: { rollback: was removed } }] }
