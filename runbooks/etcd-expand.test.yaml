# yaml-language-server: $schema=../docs/runbook-test.schema.json
inputs: { cluster: demo, hosts: [host-2, host-3], ask: false }

given:
  etcd.member.plan: { problems: [], steps: [], text: '' }
  service.status: { peerPort: open }

tests:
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
      etcd.backup: {}
      etcd.member.update: {}
      etcd.config.write: {}
    expect:
      includes: [etcd.member.update: { member: etcd-1, host: host-1 }, after]
