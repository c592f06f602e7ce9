# yaml-language-server: $schema=../../docs/inventory.schema.json
inventory: 1
defaults:
  ssh: { user: ops, sudo: true }
hosts:
  h1: { address: 10.0.0.1 }
  h2: { address: 10.0.0.2 }
  h3:
    address: 10.0.0.3
    vars: { redis_port: 6380, sentinel_port: 26380 }
clusters:
  cache:
    kind: redis
    vars: { sentinel_name: cache }
    members: { r1: h1, r2: h2, r3: h3 }
