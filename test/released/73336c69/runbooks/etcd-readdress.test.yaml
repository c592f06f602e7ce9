# yaml-language-server: $schema=../docs/runbook-test.schema.json
inputs: { cluster: demo, addresses: [host-1=10.1.0.1, host-2=10.1.0.2] }

given:
  # Two of three hosts get new addresses.
  etcd.readdress.check:
    way: together
    problems: []
    former: { host-1: 10.0.0.1, host-2: 10.0.0.2 }
    members:
      - member: etcd-1
        host: host-1
        moves: true
        former: 10.0.0.1
        address: 10.1.0.1
        certificates: kept
        both: { listen-peer-urls: 'https://10.1.0.1:2380,https://10.0.0.1:2380' }
        settings: { listen-peer-urls: 'https://10.1.0.1:2380' }
      - member: etcd-2
        host: host-2
        moves: true
        former: 10.0.0.2
        address: 10.1.0.2
        certificates: signed
        both: { listen-peer-urls: 'https://10.1.0.2:2380,https://10.0.0.2:2380' }
        settings: { listen-peer-urls: 'https://10.1.0.2:2380' }
      - member: etcd-3
        host: host-3
        moves: false
        former: 10.0.0.3
        address: 10.0.0.3
        certificates: kept
        both: {}
        settings: {}
  etcd.quorum.check: { lost: true, why: '' }
  etcd.inspect:
    members:
      - { name: etcd-1, host: host-1 }
      - { name: etcd-2, host: host-2 }
      - { name: etcd-3, host: host-3 }

tests:
  - name: without the former addresses, the members come back through a redirection
    expect:
      includes:
        - inventory.address: { host: host-1, address: 10.1.0.1 }
        - etcd.certificates.sign: { host: host-2, address: 10.1.0.2, former: 10.0.0.2 }
        - etcd.certificates.put: { host: host-2 }
        - service.stop: { host: host-1 }
        - etcd.config.set: { host: host-1, settings: { listen-peer-urls: 'https://10.1.0.1:2380' } }
        - etcd.redirect: { host: host-3 }
        - service.startTogether: { hosts: [host-1, host-2] }
        - etcd.member.update: { member: etcd-1 }
        - etcd.member.update: { member: etcd-2 }
        - etcd.redirect.end: { host: host-3 }
        - etcd.backup: {}
      outputs: { way: together, addresses: [host-1=10.1.0.1, host-2=10.1.0.2, host-3=10.0.0.3] }

  - name: an obstacle ends the run before anything changes
    given:
      etcd.readdress.check: { problems: [host-1 does not have the address 10.1.0.1.] }
    expect:
      end: failed
      message: 'cannot get these addresses: host-1 does not have the address'
      changes: []

  - name: a quorum that lives is kept, and the inventory goes back
    given:
      etcd.quorum.check: { lost: false, why: etcd-1 leads. }
    expect:
      end: rolledBack
      never: [service.stop, etcd.redirect]
      includes:
        - inventory.address: { host: host-1, address: 10.1.0.1 }
        - inventory.address: { host: host-1, address: 10.0.0.1 }

  - name: once members were stopped, there is no way back
    given:
      service.startTogether: { fails: host-1 is full }
    expect:
      end: waiting
      message: host-1 is full
      waits: [{ at: start, offers: [retry, abort], withheld: { rollback: former address } }]

  - name: an abort ends the redirection
    given:
      service.startTogether: { fails: host-1 is full }
    decide: [abort: start]
    expect:
      end: aborted
      includes: [etcd.redirect.end: { host: host-1 }, etcd.redirect.end: { host: host-3 }]

  - name: the only member needs no redirection
    given:
      etcd.readdress.check:
        members:
          - member: etcd-1
            host: host-1
            moves: true
            former: 10.0.0.1
            address: 10.1.0.1
            certificates: kept
            both: {}
            settings: { listen-peer-urls: 'https://10.1.0.1:2380' }
      etcd.inspect: { members: [{ name: etcd-1, host: host-1, peerHost: host-1 }] }
    expect:
      never: [etcd.redirect]
      includes:
        - service.startTogether: { hosts: [host-1] }
        - etcd.member.update: { member: etcd-1 }

  - name: the only member may serve at its new address already
    given:
      etcd.readdress.check:
        members:
          - member: etcd-1
            host: host-1
            moves: true
            former: 10.0.0.1
            address: 10.1.0.1
            certificates: kept
            both: {}
            settings: { listen-peer-urls: 'https://10.1.0.1:2380' }
      etcd.inspect: { members: [{ name: etcd-1, host: host-1, peerHost: host-1 }] }
      etcd.quorum.check: { lost: false, why: etcd-1 leads. }
    decide: [approve: consent]
    expect:
      never: [etcd.redirect, service.startTogether]
      includes:
        - service.stop: { host: host-1, alone: true }
        - service.start: { host: host-1 }
        - etcd.member.update: { member: etcd-1 }

  - name: given certificates are brought, and a rollback takes them back
    inputs: { certificates: /pki }
    given:
      etcd.readdress.check:
        members:
          - { host: host-1, moves: true, former: 10.0.0.1, address: 10.1.0.1, certificates: given }
          - { host: host-2, moves: false, certificates: kept }
      etcd.quorum.check: { lost: false, why: etcd-1 leads. }
    expect:
      end: rolledBack
      changes:
        - inventory.address: { host: host-1, address: 10.1.0.1 }
        - etcd.certificates.stage: { host: host-1, directory: /pki }
        - etcd.certificates.put: { host: host-1 }
        - etcd.certificates.restore: { host: host-1 }
        - inventory.address: { host: host-1, address: 10.0.0.1 }

  - name: while the former addresses work, the members change one after another
    given: { etcd.readdress.check: { way: rolling } }
    expect: { never: [etcd.redirect, service.startTogether], outputs: { way: rolling } }

  - name: no address changes in the membership before the quorum is back
    given: { etcd.inspect: { healthy: false } }
    expect: { end: waiting, message: did not reach quorum, never: [etcd.member.update] }

  - name: a failed backup can be skipped
    given: { etcd.backup: { fails: host-9 does not answer. } }
    decide: [skip]
    expect: { includes: [haproxy.backends] }
