# yaml-language-server: $schema=../docs/runbook-test.schema.json
inputs: { cluster: demo }

given:
  etcd.bootstrap.check:
    problems: []
    hosts: [host-1, spare]
    members: [{ member: etcd-1, host: host-1, first: { a: first }, later: { a: later } }]
    initialCluster: the list
    token: t1
  etcd.bootstrap.dns: { problems: [] }
  etcd.bootstrap.prepare: { users: { host-1: etcd } }
  etcd.bootstrap.network: { problems: [] }
  etcd.inspect: { members: [{}] }

tests:
  - name: the hosts are prepared, the members start, and their configurations then say that the cluster exists
    expect:
      changes:
        - etcd.bootstrap.prepare: { cluster: demo, version: '', user: '', pki: /etc/etcd/pki, pkiFrom: '' }
        - etcd.bootstrap.unit: { users: { host-1: etcd } }
        - etcd.config.write:
            { member: etcd-1, host: host-1, initialCluster: the list, state: new, token: t1, settings: { a: first } }
        - firewall.ports: { planned: true }
        - service.enable: { host: host-1 }
        - service.enable: { host: spare }
        - etcd.bootstrap.start
        - etcd.config.write: { initialCluster: the list, state: existing, token: t1, settings: { a: later } }
        - firewall.ports
        - hosts.file
        - haproxy.backends
        - kube.apiserver
        - patroni.hosts
        - prometheus.targets
      never: [etcd.bootstrap.dns]
      outputs: { leader: etcd-1, voters: 1, version: 3.6.16, agree: true, token: t1, initialCluster: the list }

  - name: with DNS the records are checked, and the first configuration has no list of members
    inputs: { discovery: dns, domain: example.org, srvName: main }
    expect:
      includes:
        - etcd.bootstrap.check: { discovery: dns, domain: example.org, srvName: main, acknowledgeNoTls: false }
        - etcd.bootstrap.dns: { domain: example.org, srvName: main }
        - etcd.config.write: { state: new, initialCluster: '' }

  - name: with a discovery service the cluster is registered before the start
    inputs: { discovery: service, registry: other }
    expect: { includes: [etcd.bootstrap.register: { registry: other }, etcd.bootstrap.start] }

  - name: the check learns that going without TLS is acknowledged
    inputs: { acknowledgeNoTls: true }
    expect: { includes: [etcd.bootstrap.check: { acknowledgeNoTls: true }, etcd.bootstrap.start] }

  - name: a host with data
    given: { etcd.bootstrap.check: { problems: [host-1 has data.] } }
    expect: { end: failed, message: 'demo cannot be created: host-1 has data', changes: [] }

  - name: records that name other members
    inputs: { discovery: dns, domain: example.org }
    given: { etcd.bootstrap.dns: { problems: [etcd-1 is missing.] } }
    expect: { end: failed, message: 'do not match demo: etcd-1 is missing', changes: [] }

  - name: hosts that cannot reach each other hold the run before the start
    given: { etcd.bootstrap.network: { problems: [Port 2380 is closed.] } }
    expect: { end: waiting, message: 'cannot reach each other: Port 2380', never: [service.enable] }

  - name: a cluster that does not become healthy is rolled back
    inputs: { version: 3.6.16 }
    given: { etcd.inspect: { members: [reachable: false] } }
    decide: [rollback: healthy]
    expect:
      end: rolledBack
      includes:
        - etcd.binary.stage: { version: 3.6.16, hosts: [host-1, spare] }
        - etcd.binary.switch: { host: spare, version: 3.6.16 }
        - etcd.bootstrap.start
        - etcd.bootstrap.stop: { cluster: demo }
        - etcd.config.restore: { host: host-1 }
        - etcd.bootstrap.unit.remove: { cluster: demo }
        - etcd.binary.restore: { host: spare }

  - name: different data holds the run
    given: { etcd.inspect: { agree: false } }
    expect: { end: waiting, steps: { healthy: done }, never: [etcd.config.write: { state: existing }] }
