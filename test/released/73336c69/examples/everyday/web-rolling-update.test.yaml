inputs: { version: '2.4', serial: 1 }
inventory:
  hosts:
    lb-1: {}
    web-1: { vars: { config: /etc/site.conf } }
    web-2: { vars: { config: /etc/site.conf } }
  groups: { web: [web-1, web-2], balancers: [lb-1] }
given:
  config: { changed: true }
  host.run.read: { exitCode: 0 }
tests:
  - name: a server is back in the balancer before the next one leaves it
    expect:
      includes:
        - host.run.change: { host: web-1, run: [webctl, restart] }
        - host.run.change: { host: lb-1, run: [lbctl, enable, web-1] }
        - host.run.change: { host: lb-1, run: [lbctl, disable, web-2] }
  - name: a server that has the file already is not restarted
    given:
      config: { changed: false }
    expect:
      never:
        - host.run.change: { run: [webctl, restart] }
  - name: a rollback brings back the file and the balancer
    given:
      host.run.read: { exitCode: 3 }
    decide: [rollback]
    expect:
      end: rolledBack
      includes:
        - file.restore: { host: web-1 }
        - host.run.change: { run: [lbctl, enable, web-1] }
