# yaml-language-server: $schema=../../../docs/runbook-test.schema.json
inputs: { cluster: ensemble }

inventory:
  hosts:
    h1: { address: 10.0.0.1, vars: { myid: 1 } }
    h2: { address: 10.0.0.2, vars: { myid: 2 } }
    h3: { address: 10.0.0.3, vars: { myid: 3 } }
  clusters:
    ensemble: { members: { zk-1: h1, zk-2: h2, zk-3: h3 } }

given:
  cluster.inspect:
    healthy: true
    problems: []
    members:
      - { name: zk-1, host: h1, isLeader: true }
      - { name: zk-2, host: h2, isLeader: false }
      - { name: zk-3, host: h3, isLeader: false }
  file.write: { changed: true }

tests:
  - name: each server gets the file and is restarted, the leader last
    inputs: { maxClients: 100 }
    expect:
      changes:
        - file.write:
            host: h2
            content: |
              tickTime=2000
              initLimit=10
              syncLimit=5
              dataDir=/var/lib/zookeeper
              clientPort=2181
              maxClientCnxns=100
              server.1=10.0.0.1:2888:3888
              server.2=10.0.0.2:2888:3888
              server.3=10.0.0.3:2888:3888
        - systemd.restart: { host: h2 }
        - file.write: { host: h3 }
        - systemd.restart: { host: h3 }
        - file.write: { host: h1 }
        - systemd.restart: { host: h1 }

  - name: a server that already has the file is not restarted
    given:
      file.write: { changed: false }
    expect: { never: [systemd.restart] }

  - name: if the second server does not start, both get their former file back
    given:
      systemd.restart: [{}, { fails: Invalid config }, {}]
    expect:
      end: rolledBack
      includes:
        - file.restore: { host: h3 }
        - systemd.restart: { host: h3 }
        - file.restore: { host: h2 }
        - systemd.restart: { host: h2 }
      never: [file.write: { host: h1 }]

  - name: a server that runs but does not rejoin gets its former file back
    given:
      rejoined: { healthy: false }
    expect:
      end: rolledBack
      includes: [file.restore: { host: h2 }, systemd.restart: { host: h2 }]
      never: [file.write: { host: h3 }]

  - name: if the guard refuses a restart, only the file is restored
    given:
      systemd.restart: { refused: zk-3 is stopped, code: health }
    expect:
      end: rolledBack
      changes: [file.write: { host: h2 }, systemd.restart: { host: h2 }, file.restore: { host: h2 }]
