# yaml-language-server: $schema=../docs/runbook.schema.json
runbook: 1
name: etcd-readdress
title: Give the hosts of a cluster new addresses
description: |
  The hosts, members and data stay, and only the addresses change: in the membership, etcd's settings, the
  certificates, the inventory, and everything that depends on the membership. First give each host its new
  address, and leave it the former one if that still works. The certificates must name both addresses. On a
  control plane, kubeadm makes such certificates during the run. Elsewhere, issue them and put them into the
  directory `certificates`; the run ends before any change if they are missing, and prints a command that makes
  them. While the former addresses work, the run changes one member after another and the cluster keeps
  serving. If they are gone, the members cannot find each other and the quorum is lost. The run then redirects
  the former addresses for a while, so that the members come back with all their data. This is impossible from
  IPv4 to IPv6. A cluster of one member is down while that member restarts.

quorum: lost

inputs:
  cluster:
    type: cluster
    description: The cluster whose hosts get new addresses
  addresses:
    type: list
    min: 1
    description: New addresses as HOST=ADDRESS, such as h1=10.1.0.1. Other hosts keep theirs
  way:
    type: enum
    values: [auto, rolling, together]
    default: auto
    description: '"rolling" for one member after another, "together" if the former addresses are gone. Default: the way that fits'
  certificates:
    type: string
    default: ''
    description: Directory on the worker's machine with one subdirectory of new certificates for each host, if the present ones do not name both addresses
  soak:
    type: duration
    default: 5s
    description: How long members must stay healthy before the run goes on

cluster: ${{ inputs.cluster }}

steps:
  - id: plan
    uses: etcd.readdress.check
    with:
      cluster: '${{ inputs.cluster }}'
      addresses: '${{ inputs.addresses }}'
      way: '${{ inputs.way }}'
      certificates: '${{ inputs.certificates }}'
    onFailure: fail

  - name: the hosts can get these addresses
    onFailure: fail
    assert:
      - that: steps.plan.problems.size() == 0
        else: "The hosts of ${{ inputs.cluster }} cannot get these addresses: ${{ steps.plan.problems.join(' ') }}"

  - id: rolling
    name: one member after another
    if: steps.plan.way == "rolling"
    steps:
      - call: etcd-readdress-rolling
        with:
          cluster: '${{ inputs.cluster }}'
          addresses: '${{ inputs.addresses }}'
          certificates: '${{ inputs.certificates }}'
          soak: '${{ inputs.soak }}'

  - id: together
    name: all members together
    if: steps.plan.way == "together"
    steps:
      - id: record
        name: note the new addresses in the inventory
        forEach: steps.plan.members.filter(m, m.moves)
        as: member
        steps:
          - uses: inventory.address
            with:
              cluster: '${{ inputs.cluster }}'
              host: '${{ member.host }}'
              address: '${{ member.address }}'
            undo:
              - uses: inventory.address
                with:
                  cluster: '${{ inputs.cluster }}'
                  host: '${{ member.host }}'
                  address: '${{ member.former }}'

      # Without them, a member that still runs would refuse the question whether the quorum is lost.
      - id: certificates
        name: bring certificates for both addresses
        forEach: steps.plan.members.filter(m, m.certificates != "kept")
        as: member
        steps:
          - if: member.certificates == "given"
            uses: etcd.certificates.stage
            with:
              cluster: '${{ inputs.cluster }}'
              host: '${{ member.host }}'
              directory: '${{ inputs.certificates }}'
            undo:
              - uses: etcd.certificates.restore
                with: { cluster: '${{ inputs.cluster }}', host: '${{ member.host }}' }
          - if: member.certificates == "signed"
            uses: etcd.certificates.sign
            with:
              cluster: '${{ inputs.cluster }}'
              host: '${{ member.host }}'
              address: '${{ member.address }}'
              former: '${{ member.former }}'
            undo:
              - uses: etcd.certificates.restore
                with: { cluster: '${{ inputs.cluster }}', host: '${{ member.host }}' }
          - uses: etcd.certificates.put
            with: { cluster: '${{ inputs.cluster }}', host: '${{ member.host }}' }

      - id: quorum
        uses: etcd.quorum.check
        with: { cluster: '${{ inputs.cluster }}' }

      - name: the quorum is lost
        onFailure: rollback
        assert:
          - that: steps.quorum.lost || steps.plan.members.size() == 1
            else: '${{ inputs.cluster }} still has its quorum: ${{ steps.quorum.why }} Give the hosts their former addresses back until the run has ended, and start again with way: rolling.'

      # The only member needs no other for a quorum. If it listens on all addresses, it serves at the new one already.
      - id: serving
        name: the only member serves at its new address
        if: '!steps.quorum.lost'
        steps:
          - call: etcd-readdress-rolling
            with:
              cluster: '${{ inputs.cluster }}'
              addresses: '${{ inputs.addresses }}'
              soak: '${{ inputs.soak }}'

      - id: lost
        name: bring the quorum back
        if: steps.quorum.lost
        steps:
          - name: open the firewall for the new addresses
            uses: firewall.ports
            with: { cluster: '${{ inputs.cluster }}', planned: true }

          - id: stop
            name: stop the members, which do not serve
            forEach: steps.plan.members.filter(m, m.moves)
            as: member
            steps:
              - uses: service.stop
                with: { cluster: '${{ inputs.cluster }}', host: '${{ member.host }}' }
                noReturn: 'No member can serve at its former address, so the way back would not bring the quorum back. Fix the problem and retry.'
              - uses: etcd.config.set
                with:
                  cluster: '${{ inputs.cluster }}'
                  host: '${{ member.host }}'
                  settings: '${{ member.settings }}'

          # The data of each member has the former addresses of the others. Only a quorum can change them.
          - id: bridge
            name: let the members find each other by their former addresses
            steps:
              - id: redirect
                forEach: steps.plan.members.filter(m, steps.plan.members.size() > 1)
                as: member
                steps:
                  - uses: etcd.redirect
                    with:
                      cluster: '${{ inputs.cluster }}'
                      host: '${{ member.host }}'
                      former: '${{ steps.plan.former }}'

              - id: start
                uses: service.startTogether
                with:
                  cluster: '${{ inputs.cluster }}'
                  hosts: '${{ steps.plan.members.filter(m, m.moves).map(m, m.host) }}'
                  former: '${{ steps.plan.former }}'

              - id: back
                name: the quorum is back
                gate: etcd.inspect
                with: { cluster: '${{ inputs.cluster }}', hash: false }
                until: gate.healthy
                stable: 1s
                every: 200ms
                timeout: 5m
                else: 'The members run, but they did not form a quorum. If a host was started anew meanwhile, its redirection is gone: run etcd-readdress again'

              - id: peers
                forEach: steps.plan.members.filter(m, m.moves)
                as: member
                steps:
                  - name: '${{ member.member }}: tell the others its new address ${{ member.address }}'
                    uses: etcd.member.update
                    with:
                      cluster: '${{ inputs.cluster }}'
                      member: '${{ member.member }}'
                      host: '${{ member.host }}'
            always:
              - forEach: steps.plan.members.filter(m, steps.plan.members.size() > 1)
                as: member
                steps:
                  - uses: etcd.redirect.end
                    with:
                      cluster: '${{ inputs.cluster }}'
                      host: '${{ member.host }}'
                      former: '${{ steps.plan.former }}'

          - id: reached
            name: all members are healthy at their new addresses, and stay so
            gate: etcd.inspect
            with: { cluster: '${{ inputs.cluster }}' }
            until: gate.healthy && gate.agree && gate.problems.size() == 0
            stable: ${{ inputs.soak }}
            every: 500ms
            timeout: 5m

          - uses: etcd.backup
            with: { cluster: '${{ inputs.cluster }}' }
            skippable: true

          - id: told
            name: update everything that depends on the membership
            call: etcd-after-change
            with: { cluster: '${{ inputs.cluster }}' }

outputs:
  way: '${{ steps.plan.way }}'
  addresses: '${{ steps.plan.members.map(m, m.host + "=" + m.address) }}'
