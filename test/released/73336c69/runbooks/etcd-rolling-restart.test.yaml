# yaml-language-server: $schema=../docs/runbook-test.schema.json
# Run with `quorate test runbooks/etcd-rolling-restart.test.yaml`. For the syntax, see docs/reference/language.md.
inputs: { cluster: demo }

given:
  # Three healthy members. Omitted fields are filled in automatically.
  etcd.inspect:
    members:
      - { name: etcd-1, host: host-1 }
      - { name: etcd-2, host: host-2, isLeader: true }
      - { name: etcd-3, host: host-3 }

tests:
  - name: each member is restarted, the leader last, after it has handed over
    given:
      members[etcd-2]/now: { leader: etcd-2 }
    expect:
      changes:
        - etcd.settings.try: { host: host-1 }
        - etcd.settings.try: { host: host-2 }
        - etcd.settings.try: { host: host-3 }
        - members[etcd-1]/restart: { cluster: demo, host: host-1 }
        - members[etcd-3]/restart: { cluster: demo, host: host-3 }
        - etcd.leader.move: { from: etcd-2 }
        - members[etcd-2]/restart: { cluster: demo, host: host-2 }
      outputs: { members: [etcd-1, etcd-2, etcd-3], leader: etcd-2, agree: true }

  - name: what no longer starts with its settings is found before any member is stopped
    given:
      etcd.settings.try: [{}, { fails: 'unknown flag --foo' }]
    expect:
      end: failed
      message: unknown flag --foo
      never: [service.restart]

  - name: it does not try first when it shall not
    inputs: { tryFirst: false }
    given:
      members[etcd-2]/now: { leader: etcd-2 }
    expect:
      never: [etcd.settings.try]
      steps: { trials: notNeeded, members: done }

  - name: etcd that a kubelet runs ends the run, whether it tries first or not
    inputs: { tryFirst: false }
    given:
      service.status: [{}, { refused: It is the manifest of a static pod }]
    expect:
      end: failed
      message: the manifest of a static pod
      changes: []

  - name: one that is behind is not well, and nothing is touched
    given:
      etcd.inspect:
        members:
          [{ name: etcd-1 }, { name: etcd-2 }, { name: etcd-3, healthy: false, why: etcd-3 lags 5000 entries behind }]
    expect:
      end: failed
      message: /Fix the problems of .* first.*etcd-3 lags 5000 entries/
      calls: [before]

  - name: a cluster of two cannot spare one
    given:
      etcd.inspect: { members: [{ name: etcd-1 }, { name: etcd-2 }] }
    expect: { end: failed, message: would lose its quorum while a member is down, changes: [] }

  - name: a cluster of one is asked for its downtime before it is restarted
    given:
      etcd.inspect: { members: [{ name: etcd-1, host: host-1, isLeader: true }] }
    decide: [approve: consent]
    expect:
      changes:
        - etcd.settings.try: { host: host-1 }
        - service.restart: { host: host-1, alone: true }

  - name: one that needs a while is waited for
    given:
      members[etcd-1]/back:
        - { fails: connection refused }
        - members: [{ name: etcd-1, reachable: false }, { name: etcd-2 }, { name: etcd-3 }]
        - {}
      members[etcd-2]/now: { leader: etcd-2 }
    expect: { waits: [] }

  - name: one that does not come back is taken for a person, who tries again
    given:
      members[etcd-1]/restart: [{ fails: host-1 is full }, {}]
      members[etcd-2]/now: { leader: etcd-2 }
    decide: [retry: 'members[etcd-1]/restart']
    expect:
      waits:
        - at: members[etcd-1]/restart
          failure: host-1 is full
          offers: [retry, rollback, abort]
          withheld: { skip: does not allow }

  - name: a rollback starts what was stopped
    given:
      members[etcd-1]/restart: { fails: host-1 is full }
    decide: [rollback: restart]
    expect:
      end: rolledBack
      includes: [service.restart: { host: host-1 }, restart/undo/uses-1: { host: host-1 }]

  - name: the engine may refuse a restart; the run then waits
    given:
      service.restart: { refused: host-3 would leave no quorum }
    expect:
      end: waiting
      message: would leave no quorum
      never: [service.start]
