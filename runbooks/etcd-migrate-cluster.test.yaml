# yaml-language-server: $schema=../docs/runbook-test.schema.json
inputs: { cluster: demo, hosts: [host-5, host-4], members: [etcd-1, etcd-2], ask: false }

given:
  etcd.member.plan:
    problems: []
    lowest: 0
    text: the plan
    steps:
      - { member: etcd-2, from: host-2, host: host-4, text: first }
      - { member: etcd-1, from: host-1, host: host-5, text: second }
  etcd.destination.check: { problems: [], otherVersion: false }
  etcd.backup: { path: /backup.db, host: host-3 }
  dir.copy: { bytesSent: 1, snapshot: { path: '' } }
  dir.setAside: { path: /data.aside }
  # The etcd-migrate-node tests cover the steps of a move. Here, each member is reported down, then on its new host.
  joined: { members: [host: host-5, host: host-4, {}] }
  before: { members: [{}, {}, {}] }
  now: { members: [{}, {}, {}] }
  after: { members: [{}, {}, {}] }
  etcd.inspect: [members: [{}, reachable: false, {}], members: [reachable: false, {}, {}]]

tests:
  - name: all hosts are checked, and the members move in the order of the approved plan
    inputs: { ask: true }
    decide: [approve: consent]
    expect:
      waits: [{ at: consent, message: move 2 member(s) of demo }]
      includes:
        - etcd.member.plan: { change: move, members: [etcd-1, etcd-2], hosts: [host-5, host-4] }
        - etcd.destination.check: { member: etcd-2, host: host-4, matching: true }
        - etcd.destination.check: { member: etcd-1, host: host-5, matching: true }
        - etcd.backup
        - inventory.move: { member: etcd-2, host: host-4 }
        - inventory.move: { member: etcd-1, host: host-5 }
      outputs:
        {
          plan: the plan,
          moved: [etcd-2 from host-2 to host-4, etcd-1 from host-1 to host-5],
          healthy: true,
          agree: true,
        }

  - name: without names the plan is for all members, and a person may reject it
    inputs: { members: [], ask: true }
    decide: [reject: consent]
    expect: { end: failed, includes: [etcd.member.plan: { members: [etcd-1, etcd-2, etcd-3] }], changes: [] }

  - name: a cluster with problems
    given: { before: { members: [{}, {}, reachable: false] } }
    expect: { end: failed, message: /Fix the problems of demo first.*etcd-3 does not answer/, changes: [] }

  - name: members with different data
    given: { before: { agree: false } }
    expect: { end: failed, message: different data, changes: [] }

  - name: a plan with problems
    given: { etcd.member.plan: { problems: [host-4 is no spare.] } }
    expect: { end: failed, message: 'demo cannot be moved: host-4 is no spare', changes: [] }

  - name: a cluster that cannot spare a member
    given: { before: { members: [{}, {}] } }
    expect: { end: failed, message: would lose its quorum while, changes: [] }

  - name: the last host cannot take its member
    given: { etcd.destination.check: [{}, problems: [It has data.]] }
    expect: { end: failed, message: 'etcd-1 cannot be moved to host-5: It has data', changes: [] }

  - name: a first move that fails is rolled back, and the second does not begin
    given:
      etcd.inspect: [members: [{}, reachable: false, {}], {}]
      dir.activate: { fails: host-4 is full }
    decide: [rollback]
    expect:
      end: rolledBack
      includes: [service.stop: { host: host-2 }, service.start: { host: host-2 }]
      never: [service.stop: { host: host-1 }, inventory.move]
