# yaml-language-server: $schema=../docs/runbook-test.schema.json
inputs: { cluster: demo }

given:
  inventory.leftOut: { written: [], damagedFences: [], uncheckedFences: [] }
tests:
  - name: what is back is stopped before it is fenced, and its data set aside
    given:
      inventory.leftOut: { back: [host-2], foreign: [], away: [host-3] }
      service.status: { dataDir: closed }
    expect:
      calls:
        [
          leftOut,
          service.stop: { host: host-2 },
          service.disable,
          left,
          dir.setAside,
          inventory.return,
          firewall.ports,
          hosts.file,
          haproxy.backends,
          kube.apiserver,
          patroni.hosts,
          prometheus.targets,
        ]
      outputs: { fenced: [host-2], away: [host-3] }

  - name: a host that another cluster has by now is left alone
    given:
      inventory.leftOut: { back: [], foreign: [On host-2 is another cluster.], away: [] }
    expect:
      end: failed
      message: Nothing was changed there
      never: [service.stop, service.disable, dir.setAside]

  - name: a host without data becomes a spare too
    given:
      inventory.leftOut: { back: [host-2], foreign: [], away: [] }
      service.status: { dataDir: absent }
    expect: { includes: [service.stop: { forGood: true }, inventory.return], never: [dir.setAside] }

  - name: a host whose etcd cannot be stopped does not become a spare
    given:
      inventory.leftOut: { back: [host-2], foreign: [], away: [] }
      service.stop: { refused: It belongs to another cluster. }
    expect: { end: waiting, changes: [service.stop] }

  - name: nothing changes while the hosts stay away
    given: { inventory.leftOut: { back: [], foreign: [], away: [host-3] } }
    expect: { changes: [], outputs: { fenced: [], away: [host-3] } }

  - name: people hear of writes that returned hosts have accepted
    given:
      inventory.leftOut: { back: [host-2], foreign: [], away: [], written: [They have the key a.] }
      service.status: { dataDir: closed }
    expect: { notices: [They have the key a.], outputs: { written: [They have the key a.] } }

  - name: a damaged fence is rewritten, and nothing else changes
    given: { inventory.leftOut: { back: [], foreign: [], away: [], damagedFences: [host-4] } }
    expect: { changes: [service.disable: { host: host-4 }], outputs: { fenced: [], rewritten: [host-4] } }
