# yaml-language-server: $schema=../docs/runbook-test.schema.json
inputs: { cluster: demo, name: etcd-4, to: host-4 }

given:
  before: { members: [{}, {}, {}] }
  etcd.inspect: { members: [{}, {}, {}, { id: a4 }] }
  etcd.member.plan: { problems: [] }
  etcd.destination.check: { problems: [], otherVersion: false }
  etcd.member.add: { id: a4, initialCluster: all four }

tests:
  - name: the member joins as a learner and is promoted
    expect:
      changes:
        - etcd.backup: { cluster: demo }
        - etcd.member.add: { member: etcd-4, host: host-4, peerUrls: [] }
        - etcd.config.write: { member: etcd-4, from: host-1, host: host-4, initialCluster: all four, state: existing }
        - service.enable: { host: host-4 }
        - service.join: { member: etcd-4, host: host-4 }
        - etcd.member.promote: { member: etcd-4, id: a4, maxLag: 100, patienceMs: 120000 }
        - inventory.add: { member: etcd-4, host: host-4 }
        - firewall.ports
        - hosts.file
        - haproxy.backends
        - kube.apiserver
        - patroni.hosts
        - prometheus.targets
      never: [etcd.member.plan]
      outputs: { member: etcd-4, id: a4, host: host-4, voters: 4, margin: 1, revision: 100 }

  - name: beside a member that is down, a healthy one is the model
    inputs: { backup: false }
    given:
      before: { members: [reachable: false, {}, {}] }
      etcd.inspect: { members: [reachable: false, {}, {}, id: a4] }
    expect:
      includes:
        - etcd.member.plan: { change: expand, hosts: [host-4], names: [etcd-4], even: true }
        - etcd.destination.check: { member: etcd-2, host: host-4, joining: true, matching: true, without: [host-1] }
        - etcd.config.write: { from: host-2 }
      never: [etcd.backup]

  - name: a learner that an interrupted run added for this host does not count as down
    given:
      before: { members: [{}, {}, {}, { name: (not started a4), isLearner: true, host: '', peerHost: host-4 }] }
    expect: { never: [etcd.member.plan] }

  - name: members that held different data before may still do
    given:
      before: { agree: false }
      etcd.inspect: { agree: false }
    expect: { waits: [] }

  - name: no leader
    given: { before: { leader: '' } }
    expect: { end: failed, message: do not agree on a leader, changes: [] }

  - name: a name that is taken
    inputs: { name: etcd-2 }
    expect: { end: failed, message: already has a member named etcd-2, changes: [] }

  - name: a host that has a member
    inputs: { to: host-2 }
    expect: { end: failed, message: host-2 already runs a member, changes: [] }

  - name: an alarm
    given: { before: { alarms: [NOSPACE on etcd-1] } }
    expect: { end: failed, message: 'Clear the alarms first: NOSPACE on etcd-1', changes: [] }

  - name: too many members down
    given:
      before: { members: [{}, {}, reachable: false] }
      etcd.member.plan: { problems: [etcd 3.4 refuses.] }
    expect: { end: failed, message: 'while other members are down: etcd 3.4 refuses', changes: [] }

  - name: a host where no member can run
    given: { etcd.destination.check: { problems: [It has data.] } }
    expect: { end: failed, message: 'Cannot run a member on host-4: It has data', changes: [] }

  - name: a learner that does not catch up is rolled back, also when its host has failed
    given:
      etcd.destination.check: { otherVersion: true }
      etcd.member.promote: { refused: etcd-4 makes no progress }
      service.stop: { fails: host-4 is off }
      dir.setAside: { fails: host-4 is off }
      service.disable: { fails: host-4 is off }
      etcd.config.restore: { fails: host-4 is off }
      etcd.binary.restore: { fails: host-4 is off }
    decide: [rollback: promote, skip, skip, skip, skip, skip]
    expect:
      end: rolledBack
      includes:
        - etcd.binary.match: { host: host-4, from: host-1 }
        - etcd.member.promote
        - etcd.member.withdraw: { id: a4 }
        - service.stop: { host: host-4 }
        - dir.setAside: { host: host-4 }
        - service.disable: { host: host-4 }
        - etcd.config.restore: { host: host-4 }
        - etcd.member.withdraw: { id: a4 }
        - etcd.binary.restore: { host: host-4 }
      never: [inventory.add]

  - name: a member that fails once it votes holds the run, with no way back
    given: { etcd.inspect: { members: [{}, {}, {}, { id: a4, reachable: false }] } }
    decide: [abort]
    expect: { end: aborted, includes: [inventory.add], never: [after, etcd.member.withdraw] }

  - name: different data at the end holds the run
    given: { after: { agree: false } }
    expect:
      end: waiting
      waits: [{ at: after, withheld: { rollback: etcd-4 is now a voting member } }]
      never: [firewall.ports]

  - name: a rollback also stops a learner that a reboot has started
    given: { service.join: { refused: host-4 is off. } }
    decide: [rollback: start]
    expect:
      end: rolledBack
      includes: [service.stop: { host: host-4 }, dir.setAside: { host: host-4 }, etcd.member.withdraw]
