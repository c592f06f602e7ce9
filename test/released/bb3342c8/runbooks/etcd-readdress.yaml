# yaml-language-server: $schema=../docs/runbook.schema.json
runbook: 1
name: etcd-readdress
title: Give the hosts of a cluster new addresses
situation: The hosts get new addresses
description: |
  The hosts, members and data stay, and only the addresses change: in the membership, etcd's settings, the certificates,
  the inventory, and everything that depends on the membership. First give each host its new address, and leave it the
  former one if that still works. The certificates must name both addresses. On a control plane, kubeadm makes such
  certificates during the run. Elsewhere, issue them and put them into the directory `certificates`; the run ends before
  any change if they are missing, and prints a command that makes them. While the former addresses work, the run changes
  one member after another and the cluster keeps serving. If they are gone, the members cannot find each other and the
  quorum is lost. The run then redirects the former addresses for a while, so that the members come back with all their
  data. This is impossible from IPv4 to IPv6. A cluster of one member is down while that member restarts.
quorum: lost
inputs:
  cluster: { type: cluster, description: The cluster whose hosts get new addresses }
  addresses: { type: list, min: 1, description: 'New addresses as HOST=ADDRESS, such as h1=10.1.0.1. Others stay' }
  way:
    type: enum
    values: [auto, rolling, together]
    default: auto
    description: '"rolling" for one member after another, "together" if the former addresses are gone, or what fits'
  certificates:
    type: string
    default: ''
    description: >-
      Directory on the worker's machine with one subdirectory of new certificates for each host, if the present ones do
      not name both addresses
  soak: { type: duration, default: 5s, description: How long members must stay healthy before the run goes on }
with:
  addresses: ${{ inputs.addresses }}
  directory: ${{ inputs.certificates }}
  member: ${{ member.member }}
  host: ${{ member.host }}
  address: ${{ member.address }}
  settings: ${{ member.settings }}
  hosts: ${{ steps.plan.members.map(m, m.moves, m.host) }}
  former: ${{ steps.plan.former }}

checks:
  - id: plan
    uses: etcd.readdress.check
    with:
      way: ${{ inputs.way }}
      certificates: ${{ inputs.certificates }}
    else: The hosts of ${{ inputs.cluster }} cannot get these addresses

steps:
  - id: rolling
    name: one member after another
    if: steps.plan.way == "rolling"
    call: etcd-readdress-rolling
    with:
      certificates: ${{ inputs.certificates }}
      soak: ${{ inputs.soak }}
  - id: together
    name: all members together
    if: steps.plan.way == "together"
    steps:
      - id: record
        name: note the new addresses in the inventory
        forEach: steps.plan.members.filter(m, m.moves)
        as: member
        steps:
          - call: etcd.note-address
            with:
              former: ${{ member.former }}
      - id: certificates # Without them, a member that still runs would refuse the question whether the quorum is lost.
        name: bring certificates for both addresses
        forEach: steps.plan.members.filter(m, m.certificates != "kept")
        as: member
        steps:
          - call: etcd.certify-addresses
            with:
              source: ${{ member.certificates }}
              former: ${{ member.former }}
      - id: quorum
        uses: etcd.quorum.check
      - name: the quorum is lost
        onFailure: rollback
        assert:
          - that: steps.quorum.lost || steps.plan.members.size() == 1
            else: >-
              ${{ inputs.cluster }} still has its quorum: ${{ steps.quorum.why }} Give the hosts their former addresses
              back until the run has ended, and start again with way: rolling.
      # The only member needs no other for a quorum. If it listens on all addresses, it serves at the new one already.
      - id: serving
        name: the only member serves at its new address
        if: '!steps.quorum.lost'
        call: etcd-readdress-rolling
        with:
          soak: ${{ inputs.soak }}
      - id: lost
        name: bring the quorum back
        if: steps.quorum.lost
        steps:
          - name: open the firewall for the new addresses
            uses: firewall.ports
            with: { planned: true }
          - id: stop
            name: stop the members, which do not serve
            forEach: steps.plan.members.filter(m, m.moves)
            as: member
            steps:
              - uses: service.stop
                noReturn: >-
                  No member can serve at its former address, so the way back would not bring the quorum back. Fix the
                  problem and retry.
              - uses: etcd.config.set
          - id: bridge # The data of each member has the former addresses of the others. Only a quorum can change them.
            name: let the members find each other by their former addresses
            steps:
              - id: redirect
                forEach: steps.plan.members.filter(m, steps.plan.members.size() > 1)
                as: member
                steps:
                  - uses: etcd.redirect
              - id: start
                uses: service.startTogether
                with:
                  former: ${{ steps.plan.former }}
              - id: back
                name: the quorum is back
                gate: etcd.inspect
                with: { hash: false }
                until: gate.healthy
                stable: 1s
                every: 200ms
                else: >-
                  The members run, but they did not form a quorum. If a host was started anew meanwhile, its redirection
                  is gone: run etcd-readdress again
              - id: peers
                forEach: steps.plan.members.filter(m, m.moves)
                as: member
                steps:
                  - name: '${{ member.member }}: tell the others its new address ${{ member.address }}'
                    uses: etcd.member.update
            always:
              - forEach: steps.plan.members.filter(m, steps.plan.members.size() > 1)
                as: member
                steps:
                  - uses: etcd.redirect.end
          - id: reached
            name: all members are healthy at their new addresses, and stay so
            gate: etcd.inspect
            until: gate.healthy && gate.agree && gate.problems.size() == 0
            stable: ${{ inputs.soak }}
            every: 500ms
          - uses: etcd.backup
            with: { onSpare: true }
            skippable: true
          - id: told
            call: etcd-after-change

outputs:
  way: ${{ steps.plan.way }}
  addresses: ${{ steps.plan.members.map(m, m.host + "=" + m.address) }}
