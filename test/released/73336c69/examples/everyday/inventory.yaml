inventory: 1
defaults:
  ssh: { user: ops, sudo: true }
hosts:
  lb-1: { address: 192.0.2.10 }
  web-1: { address: 192.0.2.11, labels: { zone: a }, vars: { config: /etc/web/site.conf } }
  web-2: { address: 192.0.2.12, labels: { zone: b }, vars: { config: /etc/web/site.conf } }
groups:
  balancers: [lb-1]
  web: [web-1, web-2]
