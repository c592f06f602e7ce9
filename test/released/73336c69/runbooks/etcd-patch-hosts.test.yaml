# yaml-language-server: $schema=../docs/runbook-test.schema.json
inputs: { cluster: demo, command: apt-get -y upgrade, ask: false }
inventory:
  clusters:
    demo: { spares: [host-4] }

given:
  etcd.inspect:
    members:
      - { name: etcd-1, host: host-1, isLeader: true }
      - { name: etcd-2, host: host-2 }
      - { name: etcd-3, host: host-3 }

tests:
  - name: the spare goes first and the leader last, and each is rebooted after its command
    expect:
      includes:
        - host.run.disrupt: { host: host-4, run: [sh, -e, -c, apt-get -y upgrade] }
        - host.reboot: { host: host-4 }
        - host.run.disrupt: { host: host-2 }
        - host.reboot: { host: host-2 }
        - host.reboot: { host: host-3 }
        - etcd.leader.move: { from: etcd-1 }
        - host.run.disrupt: { host: host-1 }
        - host.reboot: { host: host-1 }
      outputs: { hosts: [host-4, host-2, host-3, host-1] }

  - name: a host whose command fails is not rebooted
    inputs: { spares: false }
    given: { host.run.disrupt: { fails: exit code 100 } }
    expect: { end: waiting, never: [host.reboot] }

  - name: a host on which etcd would not start again is not rebooted
    inputs: { spares: false }
    given: { etcd.settings.try: { fails: unknown flag } }
    expect: { end: waiting, never: [host.reboot] }

  - name: nothing runs before the approval
    inputs: { ask: true }
    expect: { end: waiting, waits: [{ at: consent, message: apt-get -y upgrade }], changes: [] }

  - name: a run that would do nothing is refused
    inputs: { command: '', reboot: false }
    expect: { end: failed, message: Specify a command, changes: [] }
