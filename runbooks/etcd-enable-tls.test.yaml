# yaml-language-server: $schema=../docs/runbook-test.schema.json
inputs: { cluster: demo, certificates: /pki, soak: 0s }

given:
  # Only the leader is listed, because each round treats all members the same.
  etcd.tls.check:
    problems: []
    warnings: []
    trust: true
    peers: true
    clients: true
    order:
      - name: etcd-1
        host: host-1
        id: '1111111111111111'
        trust: { cert-file: server.crt }
        peers: { listen-peer-urls: https }
        peersBack: { listen-peer-urls: http }
        clients: { listen-client-urls: https }
        clientsBack: { listen-client-urls: both }

tests:
  - name: certificates come first, then the peers change, then the known clients, and plain clients end last
    inputs: { plainClients: false }
    expect:
      includes:
        - etcd.tls.check: { certificates: /pki, files: /etc/etcd/pki, plainClients: false }
        - etcd.backup
        - etcd.certificates.stage: { host: host-1, directory: /pki, settings: { cert-file: server.crt } }
        - etcd.settings.try: { host: host-1, settings: { cert-file: server.crt } }
        - etcd.leader.move: { from: etcd-1 }
        - service.stop: { host: host-1 }
        - etcd.certificates.put: { host: host-1, settings: { cert-file: server.crt } }
        - etcd.config.set: { host: host-1, settings: { cert-file: server.crt } }
        - service.start: { host: host-1 }
        - etcd.leader.move: { from: etcd-1 }
        - service.stop: { host: host-1 }
        - etcd.member.update: { member: etcd-1, host: host-1, scheme: https }
        - etcd.config.set: { host: host-1, settings: { listen-peer-urls: https } }
        - service.start: { host: host-1 }
        - inventory.scheme: { scheme: https }
        - haproxy.backends
        - etcd.leader.move: { from: etcd-1 }
        - service.stop: { host: host-1 }
        - etcd.config.set: { host: host-1, settings: { listen-client-urls: https } }
        - service.start: { host: host-1 }
      outputs: { members: [etcd-1], plainClients: false }

  - name: without the input, the run does not end while clients can connect without TLS
    expect:
      end: waiting
      message: can still connect without TLS
      includes: [etcd.tls.check: { plainClients: false }, inventory.scheme, haproxy.backends]
      never: [etcd.config.set: { settings: { listen-client-urls: https } }]

  - name: the answer true closes the ports to such clients
    decide: [{ answer: requireTls, value: true }]
    expect:
      includes: [etcd.config.set: { settings: { listen-client-urls: https } }]
      outputs: { plainClients: false }

  - name: the answer false leaves them open
    decide: [{ answer: requireTls, value: false }]
    expect:
      never: [etcd.config.set: { settings: { listen-client-urls: https } }]
      outputs: { plainClients: true }

  - name: so does the input, without a question
    inputs: { plainClients: true }
    expect:
      never: [etcd.config.set: { settings: { listen-client-urls: https } }]
      outputs: { plainClients: true }

  - name: a follower with its certificates on the host needs neither a handover nor files
    inputs: { certificates: '', backup: false, plainClients: false }
    given: { etcd.inspect: { leader: etcd-2 } }
    expect: { never: [etcd.leader.move, etcd.certificates.stage, etcd.certificates.put, etcd.backup] }

  - name: rounds that are done are left out, and URLs that differ from the inventory are accepted
    given:
      etcd.inspect: [{ problems: [A peer URL differs from the inventory.] }, {}]
      etcd.tls.check: { trust: false, peers: false, clients: false }
    expect: { includes: [inventory.scheme], never: [etcd.settings.try, service.stop], outputs: { plainClients: false } }

  - name: an unhealthy cluster is refused
    given: { etcd.inspect: { members: [{}, {}, { reachable: false }] } }
    expect: { end: failed, message: etcd-3 does not answer, changes: [] }

  - name: members with different data are refused
    given: { etcd.inspect: { members: [{}, {}, { hash: deadbeef }] } }
    expect: { end: failed, changes: [] }

  - name: a cluster with an alarm is refused
    given: { etcd.inspect: { alarms: [NOSPACE], problems: [The alarm NOSPACE is raised.] } }
    expect: { end: failed, message: NOSPACE, changes: [] }

  - name: a cluster of one cannot spare its member
    given: { etcd.inspect: { members: [{}] } }
    expect: { end: failed, message: would lose its quorum, changes: [] }

  - name: certificates that do not fit are refused
    given: { etcd.tls.check: { problems: [peer.crt does not name host-1.] } }
    expect: { end: failed, message: peer.crt does not name host-1., changes: [] }

  - name: a failed trial takes the certificates back, and no member stops
    given: { etcd.settings.try: { fails: The key does not match. } }
    expect: { end: rolledBack, includes: [etcd.certificates.restore: { host: host-1 }], never: [service.stop] }

  - name: no member stops while another is down
    given: { etcd.inspect: [{}, { members: [{}, {}, { reachable: false }] }] }
    expect: { end: waiting, never: [service.stop] }

  - name: a member that comes back with another ID holds up the next round
    given: { etcd.inspect: [{}, { members: [{ id: ff }, {}, {}] }] }
    expect: { end: waiting, includes: [service.start], never: [etcd.member.update] }

  - name: a failure in the last round is rolled back through all rounds
    inputs: { plainClients: false }
    given: { service.start: [{}, {}, { fails: The port is in use. }, {}] }
    decide: [rollback]
    expect:
      end: rolledBack
      includes:
        - etcd.config.set: { settings: { listen-client-urls: https } }
        - service.stop: { host: host-1 }
        - etcd.config.set: { host: host-1, settings: { listen-client-urls: both } }
        - service.start: { host: host-1 }
        - etcd.inspect
        - inventory.scheme: { scheme: http }
        - service.stop: { host: host-1 }
        - etcd.config.set: { host: host-1, settings: { listen-peer-urls: http } }
        - etcd.member.update: { member: etcd-1, host: host-1, scheme: http }
        - service.start: { host: host-1 }
        - etcd.inspect
        - service.stop: { host: host-1 }
        - etcd.config.restore: { host: host-1 }
        - etcd.certificates.restore: { host: host-1, settings: { cert-file: server.crt } }
        - service.start: { host: host-1 }
        - etcd.inspect
