# yaml-language-server: $schema=../../../docs/runbook-test.schema.json
inputs: { cluster: queues, member: mq-2, to: h4 }

given:
  before:
    problems: []
    members:
      - { name: mq-1, host: h1, healthy: true, reachable: true }
      - { name: mq-2, host: h2, healthy: true, reachable: true }
      - { name: mq-3, host: h3, healthy: true, reachable: true }
  cluster.inspect: { healthy: true }
  cluster: { self: rabbit@h1, all: [rabbit@h1, rabbit@h2, rabbit@h3] }
  new: { self: rabbit@h4, all: [rabbit@h4] }
  queues: { returned: [] }
  now: { all: [rabbit@h1, rabbit@h2, rabbit@h3, rabbit@h4], running: [rabbit@h1, rabbit@h3, rabbit@h4] }
  host.run.read: { exitCode: 0 }

tests:
  - name: the new node joins and gets its replicas before the old one is stopped and removed
    expect:
      changes:
        - join: { host: h4, env: { PARTNER: rabbit@h1 } }
        - replicas: { host: h4 }
        - leave/stop: { cluster: queues, host: h2 }
        - forget: { host: h4, run: [rabbitmqctl, forget_cluster_node, rabbit@h2] }
        - inventory.move: { member: mq-2, host: h4 }
      outputs: { node: rabbit@h4 }

  - name: a node that does not answer is removed without being stopped
    given:
      before:
        problems: ['mq-2 on h2 could not be asked']
        members:
          - { name: mq-1, host: h1, healthy: true, reachable: true }
          - { name: mq-2, host: h2, healthy: false, reachable: false }
          - { name: mq-3, host: h3, healthy: true, reachable: true }
    expect:
      never: [leave/stop]
      includes: [replicas, forget]

  - name: a node that has queues does not join
    given:
      queues: { returned: [orders] }
    expect: { end: failed, message: 'rabbit@h4 would lose its queues: orders', changes: [] }

  - name: a second node that does not run keeps the run from removing one
    given:
      now: { all: [rabbit@h1, rabbit@h2, rabbit@h3], running: [rabbit@h1] }
    expect: { end: waiting, message: 'rabbit@h2, rabbit@h3', never: [forget] }

  - name: a rollback starts the old node, and the new one leaves
    given:
      now: { fails: no answer }
    decide: [rollback: now]
    expect:
      end: rolledBack
      includes:
        - leave/stop/undo/uses-1: { host: h2, run: [systemctl, enable, --now, rabbitmq-server.service] }
        - join/undo/uses-1: { host: h4, env: { NODE: rabbit@h4 } }
