# yaml-language-server: $schema=../docs/runbook-test.schema.json
inputs: { cluster: demo, member: etcd-3, to: host-4 }

given:
  # A healthy etcd-3 is replaced by etcd-4. Each `before` is the first inspection in this runbook or a called one.
  before: [members: [{}, {}, id: a3], members: [{}, {}, id: a3], members: [{}, {}, id: a3, id: a4]]
  etcd.inspect: { members: [{}, {}, { name: etcd-4, id: a4, host: host-4 }] }
  etcd.member.plan: { problems: [], lowest: 1, steps: [{ name: etcd-4, failed: false }] }
  etcd.member.down: { sshReachable: true, answers: true, reachedFrom: [], ownWrites: '', why: It is silent. }
  etcd.destination.check: { problems: [], otherVersion: false }
  etcd.backup: { path: /backup.db, host: host-1 }
  etcd.member.add: { id: a4, initialCluster: all }
  service.status: { dataDir: open }
  dir.setAside: { path: /data.aside }

tests:
  - name: a healthy member stays until the new one votes
    expect:
      includes:
        - etcd.member.plan: { change: replace, members: [etcd-3], hosts: [host-4], names: [''] }
        - etcd.destination.check: { member: etcd-1, host: host-4, joining: true, matching: true, replacing: false }
        - etcd.backup: { avoid: host-3 }
        - etcd.member.add: { member: etcd-4, host: host-4, peerUrls: [] }
        - etcd.member.promote
        - etcd.member.remove: { id: a3, margin: 1 }
      outputs:
        {
          member: etcd-4,
          id: a4,
          replaced: etcd-3,
          replacedId: a3,
          from: host-3,
          to: host-4,
          setAside: /data.aside,
          margin: 1,
          problems: [],
          backup: /backup.db,
          backupHost: host-1,
        }

  - name: a failed member goes first
    inputs: { acknowledgeUnreachable: host-3 }
    given:
      before: [members: [{}, {}, reachable: false], members: [{}, {}, reachable: false], members: [{}, {}]]
      etcd.member.plan: { steps: [{ name: etcd-4, failed: true }] }
      etcd.member.down: { sshReachable: false, answers: false }
    expect:
      includes: [etcd.destination.check: { without: [host-3] }, etcd.member.remove: { margin: 0 }, etcd.member.add]
      outputs: { setAside: '' }

  - name: on its own host a healthy member goes first, and the new one keeps its peer URLs
    inputs: { to: host-3, inPlace: true }
    given:
      before: [members: [{}, {}, {}], members: [{}, {}, {}], members: [{}, {}]]
      etcd.inspect: { members: [{}, {}, { name: etcd-4, id: a4 }] }
    expect:
      includes:
        - etcd.destination.check: { replacing: true }
        - etcd.member.remove
        - etcd.member.add: { host: host-3, peerUrls: ['http://host-3:2380'] }
      outputs: { setAside: /data.aside }

  - name: a member that was removed already
    given: { before: { members: [{}, {}, id: ''] } }
    expect: { end: failed, message: Remove it from the inventory, changes: [] }

  - name: a healthy member on its own host
    inputs: { to: host-3 }
    expect: { end: failed, message: 'inPlace: true', changes: [] }

  - name: a plan with problems
    given: { etcd.member.plan: { problems: [host-4 is no spare.] } }
    expect: { end: failed, message: 'etcd-3 cannot be replaced: host-4 is no spare', changes: [] }

  - name: no quorum without the old member
    given: { etcd.member.plan: { lowest: -1 } }
    expect: { end: failed, message: would lose quorum without it, changes: [] }

  - name: the confirmation names another host
    inputs: { acknowledgeUnreachable: host-2 }
    expect: { end: failed, message: 'lists host-2, but etcd-3 is on host-3', changes: [] }

  - name: a member that runs where SSH cannot reach it
    given: { etcd.member.down: { sshReachable: false } }
    expect: { end: failed, message: etcd-3 may still be running, changes: [] }

  - name: a silent host without a confirmation
    given: { etcd.member.down: { sshReachable: false, answers: false } }
    expect: { end: failed, message: Cannot fence etcd on host-3, changes: [] }

  - name: a silent host cannot take the new member
    inputs: { to: host-3, inPlace: true, acknowledgeUnreachable: host-3 }
    given: { etcd.member.down: { sshReachable: false, answers: false } }
    expect: { end: failed, message: the new member cannot run there, changes: [] }

  - name: a host where no member can run
    given: { etcd.destination.check: { problems: [It has data.] } }
    expect: { end: failed, message: 'Cannot run a member on host-4: It has data', changes: [] }

  - name: a rollback before the promotion keeps the old member and the host's version of etcd
    given:
      etcd.destination.check: [{ problems: [], otherVersion: true }, {}]
      service.join: { fails: etcd ended }
    decide: [rollback]
    expect:
      end: rolledBack
      includes:
        - etcd.binary.match: { host: host-4, from: host-1 }
        - etcd.backup
        - etcd.member.withdraw: { id: a4 }
        - etcd.binary.restore: { host: host-4 }
      never: [etcd.member.remove]

  - name: too few voters at the end hold the run
    given: { after: { voters: 2 } }
    expect: { end: waiting, waits: [after], includes: [etcd.member.remove, prometheus.targets] }
