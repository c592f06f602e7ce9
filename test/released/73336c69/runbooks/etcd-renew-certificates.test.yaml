# yaml-language-server: $schema=../docs/runbook-test.schema.json
inputs: { cluster: demo, certificates: /pki }

given:
  etcd.reconfigure.check:
    problems: []
    warnings: []
    order: [{ name: etcd-2, host: host-2 }, { name: etcd-1, host: host-1 }]

tests:
  - name: every host has its certificates before the first one uses them, and no member stops
    expect:
      changes:
        - etcd.certificates.stage: { host: host-2, directory: /pki }
        - etcd.certificates.stage: { host: host-1, directory: /pki }
        - etcd.certificates.put: { host: host-2 }
        - etcd.certificates.put: { host: host-1 }
      outputs: { members: [etcd-2, etcd-1], leader: etcd-1 }

  - name: certificates that the members would not trust are refused
    given: { etcd.reconfigure.check: { problems: [The authority is unknown.] } }
    expect: { end: failed, message: The authority is unknown., changes: [] }

  - name: if one host cannot take them, none uses them
    given: { etcd.certificates.stage: [{}, { fails: The disk is full. }] }
    expect:
      end: rolledBack
      includes: [etcd.certificates.restore: { host: host-1 }, etcd.certificates.restore: { host: host-2 }]
      never: [etcd.certificates.put]

  - name: a member that stays unhealthy waits for a person, who can roll back
    given: { etcd.inspect: { members: [{}, { reachable: false }, {}] } }
    decide: [rollback]
    expect:
      end: rolledBack
      message: Start any stopped members
      includes: [etcd.certificates.restore: { host: host-1 }, etcd.certificates.restore: { host: host-2 }]
