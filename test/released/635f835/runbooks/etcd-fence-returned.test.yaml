# yaml-language-server: $schema=../docs/runbook-test.schema.json
inputs: { cluster: demo }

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
