# yaml-language-server: $schema=../docs/runbook-test.schema.json
inputs: { cluster: demo, member: etcd-2, to: host-4, stable: 0s }

given:
  etcd.inspect:
    - {} # before the run
    - {} # before the stop
    - members: [{}, { reachable: false }, {}]
    - members: [{}, { host: host-4 }, {}]
  etcd.destination.check: { problems: [], otherVersion: false }
  etcd.backup: { host: host-3, path: /backups/b1 }
  dir.copy: { bytesSent: 100, snapshot: { path: '' } }
  dir.setAside: { path: /var/lib/etcd.old }
  dir.same: { identical: true }
  service.status: { stopped: true }

tests:
  - name: a follower moves with its data, and everything that depends on it is updated
    expect:
      includes:
        - etcd.destination.check: { member: etcd-2, host: host-4, matching: true }
        - dir.copy: { from: host-2, to: host-4, exact: false }
        - etcd.backup: { avoid: host-2 }
        - service.stop: { host: host-2 }
        - dir.copy: { from: host-2, to: host-4, exact: true }
        - service.disable: { host: host-2 }
        - etcd.member.update: { member: etcd-2, host: host-4 }
        - dir.setAside: { host: host-2 }
        - dir.activate: { host: host-4 }
        - etcd.config.write: { member: etcd-2, from: host-2, host: host-4 }
        - service.enable: { host: host-4 }
        - service.start: { host: host-4 }
        - inventory.move: { member: etcd-2, host: host-4 }
        - haproxy.backends
      never: [etcd.leader.move, etcd.binary.match]
      outputs: { from: host-2, to: host-4, setAside: /var/lib/etcd.old, backup: /backups/b1, bytesCopied: 200 }

  - name: a member that has become the leader during the copy hands over before it stops
    given:
      etcd.inspect: [{}, { leader: etcd-2 }]
      service.stop: { refused: That is far enough. }
    expect: { end: waiting, includes: [etcd.leader.move: { from: etcd-2 }, service.stop] }

  - name: an unknown member is refused
    inputs: { member: etcd-9 }
    expect: { end: failed, message: no member named etcd-9, changes: [] }

  - name: a cluster with a problem is refused
    given: { etcd.inspect: { members: [{}, {}, { reachable: false }] } }
    expect: { end: failed, message: etcd-3 does not answer, changes: [] }

  - name: members with different data are refused
    given: { etcd.inspect: { members: [{}, {}, { hash: deadbeef }] } }
    expect: { end: failed, message: different data, changes: [] }

  - name: a cluster of two cannot spare a member
    given: { etcd.inspect: { members: [{}, {}] } }
    expect: { end: failed, message: would lose its quorum, changes: [] }

  - name: a cluster of one cannot either
    inputs: { member: etcd-1 }
    given: { etcd.inspect: { members: [{}] } }
    expect: { end: failed, message: would lose its quorum, changes: [] }

  - name: a host that cannot take the member is refused
    given: { etcd.destination.check: { problems: [The disk of host-4 is full.] } }
    expect: { end: failed, message: The disk of host-4 is full., changes: [] }

  - name: the member is not stopped if another one failed during the copy
    given: { etcd.inspect: [{}, { members: [{}, {}, { reachable: false }] }] }
    expect: { end: waiting, message: etcd-3 does not answer, never: [service.stop] }

  - name: the address does not change unless the others hold the quorum
    given: { etcd.inspect: [{}, {}, { members: [{}, { reachable: false }, { reachable: false }] }] }
    expect: { end: waiting, never: [etcd.member.update, dir.setAside] }

  - name: a failed start is rolled back to the old host
    given:
      etcd.inspect: [{}, {}, { members: [{}, { reachable: false }, {}] }, {}]
      etcd.destination.check: { otherVersion: true }
      service.start: [{ fails: The port is in use. }, {}]
    decide: [rollback: start]
    expect:
      end: rolledBack
      includes:
        - etcd.binary.match: { host: host-4, from: host-2 }
        - service.start: { host: host-4 }
        - dir.same: { from: host-2, to: host-4 }
        - service.stop: { host: host-4 }
        - dir.same: { from: host-2, to: host-4 }
        - service.disable: { host: host-4 }
        - etcd.config.restore: { host: host-4 }
        - dir.deactivate: { host: host-4 }
        - dir.restore: { host: host-2 }
        - etcd.member.update: { member: etcd-2, host: host-2, peerUrls: ['http://host-2:2380'] }
        - service.enable: { host: host-2 }
        - service.start: { host: host-2 }
        - etcd.inspect
        - dir.copy.cancel: { to: host-4 }
        - etcd.binary.restore: { host: host-4 }
      never: [inventory.move]

  - name: the rollback is withdrawn if the member has written on its new host
    given: { service.start: { unknown: The connection broke. }, dir.same: { identical: false } }
    decide: [rollback: start]
    expect: { end: waiting, waits: [start, start], never: [service.stop: { host: host-4 }, dir.restore] }

  - name: the old data is not started if the member wrote just before it stopped
    given: { service.start: { unknown: The connection broke. }, dir.same: [{}, { identical: false }] }
    decide: [rollback: start]
    expect: { end: waiting, message: just before it stopped, never: [service.start: { host: host-2 }] }

  - name: a member with another ID on the new host is not accepted
    given:
      etcd.inspect:
        - {}
        - {}
        - members: [{}, { reachable: false }, {}]
        - members: [{}, { host: host-4, id: ff }, {}]
    expect: { end: waiting, includes: [service.start], never: [inventory.move] }

  - name: the move is not recorded while the moved member holds different data
    given:
      etcd.inspect:
        - {}
        - {}
        - members: [{}, { reachable: false }, {}]
        - members: [{}, { host: host-4, hash: deadbeef }, {}]
    expect: { end: waiting, includes: [service.start], never: [inventory.move] }

  - name: there is no way back once the member has run on its new host
    given: { inventory.move: { fails: The inventory is read-only. } }
    expect:
      end: waiting
      waits: [{ at: record, offers: [retry, abort], withheld: { rollback: must never be used again } }]

  - name: there is no way back once a reboot has started the member on its new host
    given:
      service.start: { refused: host-4 is off. }
      service.status: { stopped: false }
    decide: [rollback: start]
    expect: { end: waiting, never: [service.disable: { host: host-4 }, dir.deactivate] }
