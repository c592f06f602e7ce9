# yaml-language-server: $schema=../docs/runbook-test.schema.json
inputs: { cluster: demo, member: etcd-4 }

given:
  before: { members: [{}, {}, {}, id: a4] }
  etcd.member.down: { sshReachable: true, answers: true, reachedFrom: [], ownWrites: '', why: It is silent. }
  service.status: { dataDir: open }
  dir.setAside: { path: /data.aside }

tests:
  - name: a healthy leader hands over, is removed, and then fenced
    given: { before: { leader: etcd-4 } }
    expect:
      changes:
        - etcd.backup: { cluster: demo, avoid: host-4 }
        - etcd.leader.move: { from: etcd-4 }
        - etcd.member.remove: { member: etcd-4, id: a4, margin: 1 }
        - service.stop: { host: host-4, forGood: true }
        - service.disable: { host: host-4 }
        - dir.setAside: { host: host-4 }
        - inventory.remove: { member: etcd-4, keepHost: true }
        - firewall.ports
        - hosts.file
        - haproxy.backends
        - kube.apiserver
        - patroni.hosts
        - prometheus.targets
      outputs: { member: etcd-4, id: a4, host: host-4, setAside: /data.aside, fenced: true, voters: 3, margin: 1 }

  - name: a failed member is fenced first, even if it leads and cannot hand over, and its alarm is lowered
    given:
      before: { leader: etcd-4, members: [{}, {}, {}, healthy: false], alarms: [CORRUPT on etcd-4] }
      etcd.leader.move: { fails: no answer }
    expect:
      includes:
        [
          etcd.leader.move,
          service.stop: { forGood: true },
          service.disable,
          etcd.member.remove,
          dir.setAside,
          etcd.alarm.disarm,
        ]

  - name: the removal finishes and reports a NOSPACE alarm that cannot be disarmed
    given:
      before: { members: [{}, {}, {}, healthy: false], alarms: [NOSPACE on etcd-4] }
      etcd.alarm.disarm: { fails: etcd-1 is full. }
    expect:
      includes: [etcd.member.remove, etcd.alarm.disarm]
      outputs: { alarm: 'etcd-4 was removed, but a NOSPACE alarm may still block writes. etcd-1 is full.' }

  - name: a host that is confirmed to be off is left alone and does not become a spare
    inputs: { acknowledgeUnreachable: host-4, backup: false }
    given:
      before: { members: [{}, {}, {}, reachable: false] }
      etcd.member.down: { sshReachable: false, answers: false }
    expect:
      includes: [etcd.member.remove, inventory.remove: { keepHost: false }]
      never: [etcd.backup, service.stop, service.disable, service.status]
      outputs: { fenced: false, setAside: '' }

  - name: a member that was removed by hand gets the remaining steps
    given:
      before: { members: [{}, {}, {}, { id: '', reachable: false }] }
      service.status: { dataDir: absent }
    expect: { includes: [service.disable, inventory.remove], never: [etcd.member.remove, dir.setAside] }

  - name: writes that only this member has are not given up without consent
    given: { etcd.member.down: { ownWrites: It is ahead. } }
    decide: [reject: consent]
    expect: { end: failed, waits: [{ at: consent, message: Writes that exist only in this data }], changes: [] }

  - name: no leader
    given: { before: { leader: '' } }
    expect: { end: failed, message: use etcd-recover, changes: [] }

  - name: the only voter
    given: { before: { members: [name: etcd-4] } }
    expect: { end: failed, message: is the only voting member, changes: [] }

  - name: no quorum without it
    given: { before: { members: [{}, reachable: false, reachable: false, {}] } }
    expect: { end: failed, message: Only 1 of the 3 remaining voting members, changes: [] }

  - name: another member is unhealthy
    given: { before: { members: [{}, {}, reachable: false, {}] } }
    expect: { end: failed, message: 'members first: etcd-3 does not answer', changes: [] }

  - name: another member is not where the inventory says
    given: { before: { members: [{}, {}, peerHost: host-9, {}] } }
    expect: { end: failed, message: etcd-3 is not on the host, changes: [] }

  - name: a healthy member is not removed while another one is full
    given: { before: { members: [{}, {}, {}, {}], alarms: [NOSPACE on etcd-1] } }
    expect: { end: failed, message: Run etcd-maintenance first, changes: [] }

  - name: too small a margin
    inputs: { margin: 2 }
    expect: { end: failed, message: 'tolerance of 1, but margin requires 2', changes: [] }

  - name: the confirmation names another host
    inputs: { acknowledgeUnreachable: host-3 }
    expect: { end: failed, message: 'lists host-3, but etcd-4 is on host-4', changes: [] }

  - name: a member that may run where SSH cannot reach it
    inputs: { acknowledgeUnreachable: host-4 }
    given: { etcd.member.down: { sshReachable: false, answers: false, reachedFrom: [host-1] } }
    expect: { end: failed, message: etcd-4 may still be running, changes: [] }

  - name: a silent host without a confirmation
    given: { etcd.member.down: { sshReachable: false, answers: false } }
    expect: { end: failed, message: /Cannot fence etcd on host-4.*acknowledgeUnreachable/, changes: [] }

  - name: a rollback before the removal lifts the fence
    given:
      before: { members: [{}, {}, {}, reachable: false] }
      etcd.member.remove: { refused: no quorum }
    decide: [rollback: remove]
    expect: { end: rolledBack, includes: [etcd.member.remove, service.enable: { host: host-4 }] }

  - name: a leader that stays leader is not removed
    given: { etcd.inspect: { leader: etcd-4, members: [{}, {}, {}, {}] } }
    expect: { end: waiting, includes: [etcd.leader.move], never: [etcd.member.remove] }

  - name: after the removal there is no way back
    given: { after: { members: [{}, {}, reachable: false] } }
    expect: { end: waiting, waits: [{ at: after, withheld: { rollback: etcd-4 was removed } }] }
