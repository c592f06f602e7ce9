# yaml-language-server: $schema=../docs/runbook-test.schema.json
inputs: { cluster: demo }

tests:
  - name: the firewall comes first, then the names, then the clients
    expect:
      calls:
        - firewall.ports: { cluster: demo }
        - hosts.file: { cluster: demo }
        - haproxy.backends: { cluster: demo }
        - kube.apiserver: { cluster: demo }
        - patroni.hosts: { cluster: demo }
        - prometheus.targets: { cluster: demo }
      notices: []

  - name: a person may skip each update that fails
    given:
      firewall.ports: { fails: no nft }
      hosts.file: { fails: read-only }
      haproxy.backends: { fails: no reload }
      kube.apiserver: { fails: no manifest }
    decide: [skip: firewall, skip: names, skip: balancer, skip: apiServers]
    expect: { includes: [prometheus.targets] }

  - name: a failure of Prometheus sends a message and does not hold the run
    given: { prometheus.targets: { fails: host-9 is off. } }
    expect:
      waits: []
      notices: ['Prometheus still lists the old members of demo: host-9 is off.']
