# yaml-language-server: $schema=../../docs/inventory.schema.json
inventory: 1
defaults:
  ssh: { user: ops, sudo: true }
  hooks:
    beforeRun: ticket-open
    beforeMember: haproxy-drain
    afterMember: haproxy-return
    afterRun: ticket-close

hosts:
  lb-1: { address: 192.0.2.10, vars: { haproxy_socket: /run/haproxy/admin.sock } }
  h1: { address: 192.0.2.11 }
  h2: { address: 192.0.2.12 }
  h3: { address: 192.0.2.13 }
  h4: { address: 192.0.2.14 }

groups:
  balancers: [lb-1]

clusters:
  prod:
    labels: { env: prod }
    members: { etcd-1: h1, etcd-2: h2, etcd-3: h3 }
    spares: [h4]
    vars:
      tickets: https://tickets.example.org/api/changes
      haproxy_options: proto h2 check # for a server that haproxy-return adds
    after: # The hooks change the running HAProxy. This keeps its file up to date.
      haproxy:
        - { host: lb-1, path: /etc/haproxy/haproxy.cfg, backend: prod, reload: [systemctl, reload, haproxy] }
