# yaml-language-server: $schema=../docs/runbook-test.schema.json
inputs: { cluster: demo }

given:
  etcd.member.withdraw: { removed: true }
  etcd.member.promote: { id: a4, promoted: true, lag: 0 }
  service.status: { state: stopped, stopped: true, dataDir: absent }

tests:
  - name: one that never started is taken out
    given:
      etcd.inspect:
        members:
          - {}
          - {}
          - {}
          - { name: (not started a4), id: a4, isLearner: true, peerHost: host-4, host: '' }
    expect:
      calls: [before, etcd.member.withdraw: { id: a4 }, service.status: { host: host-4 }, after]
      never: [etcd.member.promote, dir.setAside]
      outputs: { removed: [a4], promoted: [] }

  - name: a learner that runs is promoted, and noted
    given:
      etcd.inspect:
        members: [{}, {}, {}, { name: etcd-4, id: a4, isLearner: true, peerHost: host-4, host: '' }]
    expect:
      calls: [before, etcd.member.promote: { id: a4 }, inventory.add: { member: etcd-4, host: host-4 }, after]
      never: [etcd.member.withdraw]

  - name: or taken out, when it shall go
    inputs: { drop: true }
    given:
      etcd.inspect:
        members: [{}, {}, {}, { name: etcd-4, id: a4, isLearner: true, peerHost: host-4, host: '' }]
      service.status: { state: running, stopped: false, dataDir: open }
    expect:
      calls:
        [
          before,
          etcd.member.withdraw: { id: a4 },
          left,
          service.stop: { host: host-4 },
          dir.setAside: { host: host-4 },
          after,
        ]
      never: [etcd.member.promote]

  - name: a host that cannot be cleaned up does not stop the run
    given:
      etcd.inspect:
        members: [{}, {}, {}, { name: (not started a4), id: a4, isLearner: true, peerHost: host-4, host: '' }]
      service.status: { refused: It is the manifest of a static pod }
    expect:
      end: done
      calls: [before, etcd.member.withdraw: { id: a4 }, left, after]
      outputs: { removed: [a4] }

  - name: where all is finished there is nothing to do
    expect:
      end: failed
      message: has no unfinished member

  - name: a voter that the inventory lacks is noted, and only the member that is named
    inputs: { member: a4 }
    given:
      etcd.inspect: { members: [{}, {}, isLearner: true, { id: a4, peerHost: host-4, host: '' }] }
    expect:
      changes: [inventory.add: { member: etcd-4, host: host-4 }]
      outputs: { removed: [], promoted: [], noted: [etcd-4] }

  - name: a member on a host that the inventory lacks
    given:
      etcd.inspect: { members: [{}, {}, {}, { peerHost: '', host: '', peerUrls: ['http://far:2380'] }] }
    expect:
      { end: failed, message: 'No host in the inventory matches the peer URL of etcd-4 (http://far:2380)', changes: [] }

  - name: an inventory that cannot be written holds the run
    given:
      etcd.inspect: { members: [{}, {}, {}, isLearner: true] }
      inventory.add: { fails: the file is read-only }
    decide: [abort]
    expect: { end: aborted, includes: [etcd.member.promote, inventory.add] }
