# yaml-language-server: $schema=../../../docs/runbook-test.schema.json
inputs: { cluster: queues }

given:
  cluster.inspect:
    healthy: true
    margin: 1
    problems: []
    members:
      - { name: mq-1, host: h1, healthy: true }
      - { name: mq-2, host: h2, healthy: true }
      - { name: mq-3, host: h3, healthy: true }
  rabbitmq.spare: { spare: true, why: '' }

tests:
  - name: each node hands over its clients and is restarted, one after the other
    expect:
      changes:
        - nodes[mq-1]/drain: { cluster: queues, host: h1 }
        - nodes[mq-1]/restart: { cluster: queues, host: h1 }
        - nodes[mq-2]/drain: { host: h2 }
        - nodes[mq-2]/restart: { host: h2 }
        - nodes[mq-3]/drain: { host: h3 }
        - nodes[mq-3]/restart: { host: h3 }
      outputs: { restarted: [mq-1, mq-2, mq-3] }

  - name: nothing is restarted while a node is unwell
    given:
      cluster.inspect: { healthy: false, problems: ['mq-2 on h2: RabbitMQ does not answer'] }
    expect: { end: failed, message: 'mq-2 on h2: RabbitMQ does not answer', changes: [] }

  - name: a node that a queue needs is not touched
    given:
      rabbitmq.spare: { spare: false, why: orders would lose its quorum }
    expect: { end: waiting, message: A queue would lose quorum without mq-1, changes: [] }

  - name: a rollback lets a drained node serve again
    given:
      restart: { fails: the unit is masked }
    decide: [rollback: restart]
    expect:
      end: rolledBack
      includes: [drain: { host: h1 }, drain/undo/uses-1: { host: h1, run: [rabbitmq-upgrade, revive] }]
