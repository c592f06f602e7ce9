# yaml-language-server: $schema=../../../docs/runbook-test.schema.json
inputs: { cluster: ensemble }

given:
  cluster.inspect:
    healthy: true
    problems: []
    members:
      - { name: zk-1, host: h1, isLeader: true }
      - { name: zk-2, host: h2, isLeader: false }
      - { name: zk-3, host: h3, isLeader: false }

tests:
  - name: the leader is restarted last
    expect:
      changes: [systemd.restart: { host: h2 }, systemd.restart: { host: h3 }, systemd.restart: { host: h1 }]

  - name: nothing is restarted while a server is down
    given:
      before: { problems: ['zk-3 on h3: it is stopped'] }
    expect: { end: failed, message: zk-3 on h3, changes: [] }

  - name: the run waits if a server does not rejoin
    given:
      rejoined: { healthy: false }
    expect: { end: waiting, changes: [systemd.restart: { host: h2 }] }
