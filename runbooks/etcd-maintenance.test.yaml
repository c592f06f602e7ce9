# yaml-language-server: $schema=../docs/runbook-test.schema.json
inputs: { cluster: demo }

given:
  etcd.backup: { path: /backup.db, host: host-2 }
  etcd.compact: { revision: 90 }
  etcd.maintenance.plan:
    advice: [Compact more often.]
    members:
      - { name: etcd-3, worth: false, why: too little }
      - { name: etcd-2, worth: true }
      - { name: etcd-1, worth: true }
    databases: ['etcd-3: 1 KiB']
  etcd.defragment: { freedBytes: 1024, text: 1 KiB of 2 KiB freed in 1s }
  etcd.maintenance.estimate: { unmeasured: [], forecast: [] }

tests:
  - name: members are defragmented where it is worth it, the leader after it has handed over
    expect:
      changes:
        - etcd.backup: { cluster: demo, beforeDefragment: true }
        - etcd.compact: { keep: 10000 }
        - etcd.defragment: { member: etcd-2, outage: false }
        - etcd.leader.move: { from: etcd-1 }
        - etcd.defragment: { member: etcd-1, outage: false }
      outputs:
        freedBytes: 2048
        freed: ['etcd-2: 1 KiB of 2 KiB freed in 1s', 'etcd-1: 1 KiB of 2 KiB freed in 1s']
        left: ['etcd-3: too little']
        compactedTo: 90
        wasFull: false
        databases: ['etcd-3: 1 KiB']
        advice: [Compact more often.]
        backup: /backup.db
        backupHost: host-2

  - name: all members, without a backup and a compaction
    inputs: { members: all, backup: false, compact: false }
    expect:
      changes: [etcd.defragment: { member: etcd-3 }, etcd.defragment, etcd.leader.move, etcd.defragment]
      outputs: { left: [], compactedTo: 0, backup: '', backupHost: '' }

  - name: a pause that may outlast a lease needs an approval
    given: { etcd.maintenance.estimate: &long { forecast: [{ kind: warning, text: Too long. }] } }
    expect: { end: waiting, message: 'WARNING: Too long.', never: [etcd.defragment] }

  - name: the members are defragmented after that approval
    given: { etcd.maintenance.estimate: *long }
    decide: [approve: leases]
    expect: { includes: [latest, etcd.defragment, etcd.defragment] }

  - name: a rejection ends the run
    given: { etcd.maintenance.estimate: *long }
    decide: [reject: leases]
    expect: { end: failed, never: [etcd.defragment] }

  - name: an unanswered question ends the run, which releases the lock
    given: { etcd.maintenance.estimate: *long }
    decide: [expire]
    expect: { end: failed, message: a pause may outlast a lease, never: [etcd.defragment] }

  - name: a pause that is accepted in advance is only announced
    inputs: { acknowledgeLeases: true }
    given: { etcd.maintenance.estimate: *long }
    expect: { notices: [Too long.], includes: [latest, etcd.defragment, etcd.defragment] }

  - name: so is the pause of a full database
    given:
      etcd.maintenance.estimate: *long
      etcd.inspect: { alarms: [NOSPACE on etcd-1] }
      after: { alarms: [] }
    expect: { notices: [Too long.], includes: [etcd.defragment, etcd.alarm.disarm] }

  - name: no warning is sent if compaction has shortened the pause enough
    given: { pause: { forecast: [{ kind: warning, text: Too long. }] } }
    expect: { includes: [latest], notices: [] }

  - name: no warning is sent if no member is defragmented
    given:
      etcd.maintenance.estimate: { forecast: [{ kind: warning, text: Too long. }] }
      etcd.maintenance.plan: { members: [] }
    expect: { never: [latest], notices: [] }

  - name: a full cluster takes writes again
    given:
      etcd.inspect: { alarms: [NOSPACE on etcd-1] }
      after: { alarms: [] }
      etcd.probe.write: [fails: no space, {}]
    expect:
      includes: [before: { tolerate: [NOSPACE] }, etcd.defragment, etcd.alarm.disarm, etcd.probe.write]
      outputs: { wasFull: true }

  - name: the alarm of a removed member is lowered first
    given: { first: { alarms: [CORRUPT on the member with ID a4] } }
    expect: { includes: [etcd.alarm.disarm: { gone: true }, before, etcd.backup] }

  - name: that alarm ends the run if it cannot be lowered
    given:
      first: { alarms: [CORRUPT on the member with ID a4] }
      etcd.alarm.disarm: { refused: the members differ }
    expect: { end: failed, message: the members differ, never: [etcd.backup] }

  - name: a single member is defragmented with consent to the outage
    given:
      etcd.inspect: { members: [{}] }
      etcd.maintenance.plan: { members: [{ name: etcd-1, worth: true, dbSizeBytes: 1, quotaBytes: 0 }] }
    decide: [approve: consent]
    expect: { changes: [etcd.backup, etcd.compact, etcd.defragment: { outage: true }] }

  - name: an outage that a person rejects
    given: { etcd.inspect: { members: [{}, {}] } }
    decide: [reject: consent]
    expect: { end: failed, changes: [] }

  - name: corrupt data
    given: { etcd.inspect: { alarms: [CORRUPT on etcd-2] } }
    expect: { end: failed, message: 'corrupt data: CORRUPT on etcd-2', changes: [] }

  - name: members with different data
    given: { etcd.inspect: { agree: false } }
    expect: { end: failed, message: have different data, changes: [] }

  - name: an unhealthy member
    given: { etcd.inspect: { members: [{}, {}, reachable: false] } }
    expect: { end: failed, message: /Fix the problems of demo first.*etcd-3 does not answer/, changes: [] }

  - name: a member that fails before its turn holds the run
    given:
      etcd.inspect: { healthy: false }
      before: { healthy: true }
    expect: { end: waiting, message: so etcd-2 was not defragmented, never: [etcd.defragment] }

  - name: a member that fails after its turn holds the run before the next one
    given: { etcd.inspect: [{}, {}, {}, {}, healthy: false] }
    expect:
      { end: waiting, message: after etcd-2 was defragmented, changes: [etcd.backup, etcd.compact, etcd.defragment] }

  - name: a compaction cannot be rolled back
    given: { etcd.defragment: { fails: no space } }
    expect: { end: waiting, waits: [{ at: rewritten, withheld: { rollback: Compaction cannot be undone } }] }
