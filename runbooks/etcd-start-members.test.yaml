# yaml-language-server: $schema=../docs/runbook-test.schema.json
inputs: { cluster: demo }

given:
  etcd.survey:
    advice: [Do this.]
    moves: []
    etcd: { quorumLives: 'yes', byName: { etcd-1: { id: a1 }, etcd-2: { id: a2 } } }
    hosts:
      - {
          host: host-1,
          member: etcd-1,
          memberId: a1,
          reachable: true,
          service: running,
          fenced: false,
          fenceDamaged: false,
        }
      - {
          host: host-2,
          member: etcd-2,
          memberId: a2,
          reachable: true,
          service: stopped,
          fenced: false,
          fenceDamaged: false,
        }
    history: { copies: [] }
  service.start: { state: running }

tests:
  - name: starts the member that is stopped
    expect:
      changes: [service.start: { host: host-2 }]
      outputs: { members: [etcd-2] }

  - name: a failed start ends the run with its cause
    given:
      service.start: { fails: etcd ended because its disk was full. }
    expect: { end: failed, message: its disk was full }

  - name: an unknown member is refused
    inputs: { members: [etcd-9] }
    expect: { end: failed, message: no member named etcd-9, changes: [] }

  - name: a fence stays unless the person says so
    given:
      etcd.survey:
        hosts: [{ host: host-2, member: etcd-2, memberId: a2, reachable: true, service: stopped, fenced: true }]
    expect: { end: failed, message: 'liftFence: true', changes: [] }

  - name: and is lifted then
    inputs: { liftFence: true }
    given:
      etcd.survey:
        hosts: [{ host: host-2, member: etcd-2, memberId: a2, reachable: true, service: stopped, fenced: true }]
    expect:
      changes: [service.enable: { host: host-2 }, service.start: { host: host-2 }]

  - name: the data of another member is not started
    given:
      etcd.survey:
        hosts:
          [
            {
              host: host-2,
              member: etcd-2,
              memberId: ff,
              reachable: true,
              service: stopped,
              fenced: false,
              fenceDamaged: false,
            },
          ]
    expect: { end: failed, message: does not have its member's data, changes: [] }

  - name: nor that of a member between two hosts
    given:
      etcd.survey: { moves: [{ member: etcd-2 }] }
    expect: { end: failed, message: etcd-finish-move, changes: [] }

  - name: an unknown quorum is refused
    given:
      etcd.survey: { etcd: { quorumLives: unknown } }
    expect: { end: failed, message: Could not confirm that demo has quorum, changes: [] }

  - name: it says so if no member is stopped
    given:
      {
        etcd.survey:
          { hosts: [{ host: host-1, member: etcd-1, service: running, fenced: false, fenceDamaged: false }] },
      }
    expect: { end: failed, message: is known to be stopped, changes: [] }

  - name: a host that does not answer is refused
    inputs: { members: [etcd-2] }
    given:
      {
        etcd.survey:
          {
            hosts:
              [{ host: host-2, member: etcd-2, reachable: false, why: No route., fenced: false, fenceDamaged: false }],
          },
      }
    expect: { end: failed, message: 'host-2 is unreachable: No route.', changes: [] }

  - name: a named member that runs is only watched
    inputs: { members: [etcd-1] }
    expect: { changes: [], outputs: { members: [etcd-1] } }

  - name: a rollback puts the fence up again
    inputs: { liftFence: true }
    given:
      etcd.survey:
        hosts:
          - { host: host-2, member: etcd-2, memberId: a2, reachable: true, service: stopped, fenced: true }
      etcd.inspect: { members: [{}, { reachable: false }, {}] }
    decide: [rollback]
    expect:
      end: rolledBack
      message: etcd-2 did not become healthy
      changes: [service.enable, service.start, service.disable: { host: host-2 }]

  - name: a member with writes that the cluster lacks is not started
    given: { etcd.survey: { history: { copies: [{ kind: member, host: host-2, place: ahead }] } } }
    expect: { end: failed, message: could overwrite writes, changes: [] }
