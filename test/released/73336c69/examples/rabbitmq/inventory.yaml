# yaml-language-server: $schema=../../docs/inventory.schema.json
inventory: 1
defaults:
  ssh: { user: ops, sudo: true }
hosts:
  h1: { address: 10.0.0.1 }
  h2: { address: 10.0.0.2 }
  h3: { address: 10.0.0.3 }
  h4: { address: 10.0.0.4 }
clusters:
  queues:
    kind: rabbitmq
    members: { mq-1: h1, mq-2: h2, mq-3: h3 }
    spares: [h4]
