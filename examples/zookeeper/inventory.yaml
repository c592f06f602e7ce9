# yaml-language-server: $schema=../../docs/inventory.schema.json
inventory: 1
defaults:
  ssh: { user: ops, sudo: true }
hosts: # myid must match the file myid in each server's data directory
  h1: { address: 10.0.0.1, vars: { myid: 1 } }
  h2: { address: 10.0.0.2, vars: { myid: 2 } }
  h3: { address: 10.0.0.3, vars: { myid: 3 } }
clusters:
  ensemble:
    kind: zookeeper
    members: { zk-1: h1, zk-2: h2, zk-3: h3 }
