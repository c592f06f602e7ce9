# yaml-language-server: $schema=../docs/runbook-test.schema.json
inputs: { cluster: demo, member: etcd-1 }

given:
  # The old data has been moved aside and the copy is in place.
  etcd.survey:
    advice: [Do this.]
    etcd: { byName: { etcd-1: { id: a1, peerHost: host-4 } } }
    hosts:
      - { host: host-1, member: etcd-1, memberId: '', data: none, service: stopped }
      - { host: host-4, member: '', memberId: a1, data: there, service: stopped }
  etcd.inspect:
    members: [{ id: a1, peerHost: host-4 }, {}, {}]
  service.start: { state: running }

tests:
  - name: a member that has not run on the new host goes back
    given:
      etcd.survey:
        moves:
          [
            {
              member: etcd-1,
              from: host-1,
              to: host-4,
              way: back,
              putBack: /old,
              leaveOut: false,
              why: '',
              formerId: '',
            },
          ]
      etcd.inspect:
        members: [{ id: a1, peerHost: host-1 }, {}, {}]
    expect:
      changes:
        - service.disable: { host: host-4 }
        - dir.setAside: { host: host-4 }
        - dir.restore: { host: host-1, path: /old }
        - etcd.member.update: { host: host-1 }
        - service.enable: { host: host-1 }
        - service.start: { host: host-1 }
      outputs: { way: back, host: host-1 }

  - name: one that has run there stays, and its old data is never put back
    given:
      etcd.survey:
        moves:
          [
            {
              member: etcd-1,
              from: host-1,
              to: host-4,
              way: finish,
              putBack: '',
              leaveOut: false,
              why: '',
              formerId: '',
            },
          ]
    expect:
      never: [dir.restore, etcd.member.update, service.start: { host: host-1 }]
      outputs: { way: finish, host: host-4 }

  - name: a former host that does not answer is left out
    given:
      etcd.survey:
        moves:
          [
            {
              member: etcd-1,
              from: host-1,
              to: host-4,
              way: finish,
              putBack: '',
              leaveOut: true,
              why: '',
              formerId: '',
            },
          ]
    expect:
      never: [service.disable, inventory.move]
      outputs: { way: finish, host: host-4 }

  - name: nothing is changed while the newest data is unknown
    given:
      etcd.survey:
        moves: [{ member: etcd-1, way: unknown, why: host-4 does not answer. }]
    expect: { end: failed, message: host-4 does not answer, changes: [] }

  - name: nor without an interrupted move
    given:
      etcd.survey: { moves: [] }
    expect: { end: failed, message: has no unfinished move, changes: [] }
