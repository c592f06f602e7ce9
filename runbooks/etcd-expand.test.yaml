# yaml-language-server: $schema=../docs/runbook-test.schema.json
inputs: { cluster: demo, hosts: [host-2, host-3], ask: false }

given:
  etcd.member.plan: { problems: [], steps: [], text: '', margin: 1 }
  service.status: { peerPort: open }
  etcd.destination.check: { problems: [], otherVersion: false }

tests:
  - name: all hosts are checked, and the members join one after another once a person has approved the plan
    inputs: { ask: true }
    given:
      before: [members: [{}], members: [{}], members: [{}, {}]]
      etcd.inspect: { members: [{}, id: a2, id: a3] }
      etcd.member.plan:
        voters: 3
        steps: [{ name: etcd-2, host: host-2, text: first }, { name: etcd-3, host: host-3, text: second }]
      etcd.member.add: [{ id: a2, initialCluster: two }, { id: a3, initialCluster: three }]
    decide: [approve: consent]
    expect:
      waits: [{ at: consent, message: grow demo from 1 to 3 voting members }]
      includes:
        - etcd.member.plan: { change: expand, hosts: [host-2, host-3], names: [], even: false }
        - etcd.destination.check: { member: etcd-1, host: host-3, joining: true, matching: true, without: [] }
        - etcd.member.add: { member: etcd-2, host: host-2 }
        - etcd.member.promote: { id: a2 }
        - etcd.member.add: { member: etcd-3, host: host-3 }
      never: [etcd.member.update]
      outputs: { members: [etcd-1, etcd-2, etcd-3], voters: 3, margin: 1, agree: true }

  - name: a learner that never started is not taken for the only member
    given:
      etcd.inspect:
        voters: 1
        members:
          - { name: (not started a2), id: a2, isLearner: true, healthy: false, peerHost: host-2, host: '' }
          - { name: etcd-1, host: host-1, peerHost: host-1 }
    expect:
      never: [etcd.member.update]

  - name: beside it, a member that is known as localhost gets its real address
    given:
      etcd.inspect:
        voters: 1
        healthy: false
        problems: ['(not started a2) is a member of the cluster, but not in the inventory.']
        members:
          - { name: (not started a2), id: a2, isLearner: true, healthy: false, peerHost: host-2, host: '' }
          - { name: etcd-1, host: host-1, peerHost: '', peerUrls: ['http://localhost:2380'] }
    expect:
      includes: [etcd.member.update: { member: etcd-1, host: host-1 }, after]
      never: [service.stop]

  - name: a member that does not listen on its real address is restarted, with consent
    given:
      before: { members: [peerHost: ''] }
      service.status: { peerPort: closed }
    decide: [approve]
    expect:
      changes:
        - etcd.backup
        - etcd.member.update: { member: etcd-1, host: host-1 }
        - etcd.config.write: { member: etcd-1, from: host-1, host: host-1 }
        - service.stop: { host: host-1, alone: true }
        - service.start: { host: host-1 }

  - name: a rollback of that restart starts the member
    given:
      before: { members: [peerHost: ''] }
      service.status: { peerPort: closed }
      service.start: [fails: the port is taken, {}]
    decide: [approve, rollback]
    expect: { end: rolledBack, includes: [service.stop, service.start, service.start: { host: host-1 }] }

  - name: a plan that a person rejects
    inputs: { ask: true }
    given: { etcd.member.plan: { voters: 5 } }
    decide: [reject: consent]
    expect: { end: failed, changes: [] }

  - name: a plan with problems
    given: { etcd.member.plan: { problems: [Four are even.] } }
    expect: { end: failed, message: 'demo cannot grow: Four are even', changes: [] }

  - name: members with different data
    given: { before: { agree: false } }
    expect: { end: failed, message: have different data, changes: [] }

  - name: a member that needs its address, but that a kubelet runs
    given:
      before: { members: [peerHost: ''] }
      service.status: { refused: It is a static pod }
    expect: { end: failed, message: static pod, changes: [] }

  - name: a host where no member can run; a member without its address is left out of that check
    given:
      before: { members: [peerHost: ''] }
      etcd.member.plan: { steps: [host: host-2] }
      etcd.destination.check: { problems: [It has data.] }
    expect:
      end: failed
      message: 'Cannot run a member on host-2: It has data'
      includes: [etcd.destination.check: { without: [host-1] }]
      changes: []
