# yaml-language-server: $schema=../docs/runbook.schema.json
runbook: 1
name: etcd-restore-survivor
title: Make a new cluster from the data of a member that survived
description: |
  For a cluster whose quorum is lost for good while the data of a member is left: newer than any backup, as a rule.
  Every member that can be reached is stopped and kept from being started; the data whose log goes furthest is tried
  on a copy, in a temporary directory, on loopback; what that loses is said and asked about. Then, by default, the
  snapshot that was taken of the copy is restored on all members under a new token (identity: new): no old member can
  ever come back into it, revisions never run backwards, and the survivor's own data is never written to. With
  identity: same the survivor's data is made a cluster of one in place, with the same IDs, and grown back one learner
  at a time.

quorum: lost

inputs:
  cluster:
    type: cluster
    description: The cluster to bring back
  host:
    type: string
    default: ''
    description: The host with the data to use; the one whose log goes furthest unless said
  identity:
    type: enum
    values: [new, same]
    default: new
    description: A new cluster ID on all members at once, or the same one, grown back from one member
  acknowledgeUnreachable:
    type: list
    default: []
    description: Hosts that cannot be reached, and on which you have made certain that etcd never starts again with its data
  bump:
    type: integer
    default: 1000000000
    min: 0
    description: By how much to raise the revision at least, where the identity is new; 0 leaves it
  approved:
    type: boolean
    default: false
    description: What is lost was approved already, as by etcd-recover
  stable:
    type: duration
    default: 10s
    description: How long the members must stay healthy

cluster: ${{ inputs.cluster }}

steps:
  # Look first. What is wrong here ends the run at once: nothing was changed.
  - id: survey
    uses: recover.survey
    with: { cluster: '${{ inputs.cluster }}' }
    onFailure: fail

  - name: the quorum is lost, and there is data
    onFailure: fail
    assert:
      - that: steps.survey.lost
        else: '${{ inputs.cluster }} has not lost its quorum: ${{ steps.survey.why }} Use a runbook for a cluster that works, such as etcd-replace-member.'
      - that: steps.survey.hosts.exists(h, h.data == "there")
        else: 'no data of ${{ inputs.cluster }} is left on any host that can be reached: see etcd-restore-snapshot.'
      - that: inputs.host == "" || inputs.host in steps.survey.byHost && steps.survey.byHost[inputs.host].member != "" && steps.survey.byHost[inputs.host].data == "there"
        else: '${{ inputs.host }} has no data of a member of ${{ inputs.cluster }}.'

  - id: plan
    uses: recover.plan
    with: { cluster: '${{ inputs.cluster }}', acknowledgeUnreachable: '${{ inputs.acknowledgeUnreachable }}' }
    onFailure: fail

  # Nobody of the old cluster may live when a new one is made from it: healthy peers would die of it, others join it.
  - id: fence
    name: fence every member
    forEach: steps.survey.hosts.filter(h, h.reachable && (h.member != "" || h.data == "there"))
    as: old
    steps:
      - id: stop
        name: '${{ old.host }}: stop etcd'
        uses: service.stop
        with: { cluster: '${{ inputs.cluster }}', host: '${{ old.host }}' }
        undo:
          - name: '${{ old.host }}: start etcd again'
            if: old.service == "running"
            uses: service.start
            with:
              cluster: '${{ inputs.cluster }}'
              host: '${{ old.host }}'
              acknowledgeUnreachable: '${{ inputs.acknowledgeUnreachable }}'
      - id: disable
        name: '${{ old.host }}: keep it from being started'
        uses: service.disable
        with: { cluster: '${{ inputs.cluster }}', host: '${{ old.host }}' }
        undo:
          - uses: service.enable
            with: { cluster: '${{ inputs.cluster }}', host: '${{ old.host }}' }

  # Once nothing runs any more, every database and log can be read.
  - id: left
    name: see what is left, now that nothing runs
    uses: recover.survey
    with: { cluster: '${{ inputs.cluster }}', verify: 1 }

  - name: there is data that can be used
    onFailure: rollback
    assert:
      - that: steps.left.survivor.possible
        else: 'no data directory can be used: ${{ steps.left.survivor.loses }}'
      - that: inputs.host == "" || steps.left.byHost[inputs.host].readable
        else: "the data on ${{ inputs.host }} cannot be used: ${{ inputs.host == '' ? '' : steps.left.byHost[inputs.host].why }}"

  - name: choose the data
    set:
      host: '${{ inputs.host == "" ? steps.left.survivor.host : inputs.host }}'

  - name: note whose it is
    set:
      member: '${{ steps.left.byHost[vars.host].member }}'
      behind: '${{ steps.left.knownIndex - steps.left.byHost[vars.host].index }}'
      unsure: '${{ steps.left.byHost[vars.host].commit > 0 && steps.left.byHost[vars.host].index > steps.left.byHost[vars.host].commit ? steps.left.byHost[vars.host].index - steps.left.byHost[vars.host].commit : 0 }}'
      unseen: '${{ steps.left.hosts.filter(h, h.member != "" && h.data == "unknown").map(h, h.host) }}'

  - id: tried
    name: '${{ vars.host }}: try the data of ${{ vars.member }} on a copy'
    uses: survivor.try
    with: { cluster: '${{ inputs.cluster }}', host: '${{ vars.host }}' }
    timeout: 1h

  - name: the copy came up with what was read, and no backup has more
    assert:
      - that: steps.tried.memberId == steps.left.byHost[vars.host].memberId && steps.tried.revision >= steps.left.byHost[vars.host].revision
        else: 'the copy of the data on ${{ vars.host }} came up at revision ${{ steps.tried.revision }} as member ${{ steps.tried.memberId }}, and was read as ${{ steps.left.byHost[vars.host].revision }} and ${{ steps.left.byHost[vars.host].memberId }}: do not trust it, and see etcd-restore-snapshot.'
      - that: inputs.host != "" || steps.left.newestBackup.clusterId != steps.tried.clusterId || steps.left.newestBackup.revision <= steps.tried.revision
        else: 'the newest sound backup is at revision ${{ steps.left.newestBackup.revision }}, and the data of ${{ vars.member }} only at ${{ steps.tried.revision }}: restore that instead (etcd-restore-snapshot), or name the host to use this data all the same.'

  - id: consent
    if: '!inputs.approved'
    steps:
      - name: lose what no surviving data has
        approve:
          message: |
            **${{ inputs.cluster }}** is made anew from the data of ${{ vars.member }} on ${{ vars.host }}: revision ${{ steps.tried.revision }}, ${{ steps.tried.keys }} keys, log up to index ${{ steps.left.byHost[vars.host].index }} of term ${{ steps.left.byHost[vars.host].term }}.

            ${{ steps.left.recommend == 'start' ? 'NOTHING HAS TO BE LOST. ' + steps.left.because : '' }}

            **What is lost**: ${{ vars.behind == 0 ? 'nothing that any other data shows' : string(vars.behind) + ' entries that another log has (up to index ' + string(steps.left.knownIndex) + ')' }}${{ vars.unseen.size() == 0 ? '.' : ', and what only ' + vars.unseen.join(' and ') + ' had acknowledged, which cannot be looked at.' }}${{ vars.unsure == 0 ? '' : ' Of its log the last ' + string(vars.unsure) + ' entries were not known to be committed when it stopped: etcd drops them.' }}

            Identity: ${{ inputs.identity }}. Members come up on ${{ steps.plan.seats.map(s, s.member + ' on ' + s.host).join(', ') }}${{ steps.plan.left.size() == 0 ? '' : '; no host is left for ' + steps.plan.left.join(', ') }}.
            Hosts you answer for: ${{ inputs.acknowledgeUnreachable.size() == 0 ? 'none' : inputs.acknowledgeUnreachable.join(', ') }}.

  - id: renewed
    name: restore what the copy held on all members, as a new cluster
    if: inputs.identity == "new"
    steps:
      - call: etcd-restore-snapshot
        with:
          cluster: '${{ inputs.cluster }}'
          snapshotHost: '${{ vars.host }}'
          snapshotPath: '${{ steps.tried.path }}'
          acknowledgeUnreachable: '${{ inputs.acknowledgeUnreachable }}'
          bump: '${{ inputs.bump }}'
          keys: '${{ steps.tried.keys }}'
          approved: true
          stable: '${{ inputs.stable }}'

  - id: forced
    name: make the data a cluster of one, and grow it back
    if: inputs.identity == "same"
    steps:
      - id: others
        forEach: steps.left.hosts.filter(h, h.host != vars.host && h.data == "there")
        as: old
        steps:
          - id: aside
            name: '${{ old.host }}: set the old data aside'
            uses: dir.setAside
            with: { cluster: '${{ inputs.cluster }}', host: '${{ old.host }}' }
            undo:
              - uses: dir.restore
                with: { cluster: '${{ inputs.cluster }}', host: '${{ old.host }}' }

      - id: force
        uses: survivor.force
        with:
          cluster: '${{ inputs.cluster }}'
          host: '${{ vars.host }}'
          acknowledgeUnreachable: '${{ inputs.acknowledgeUnreachable }}'
        timeout: 1h
        noReturn: 'the data of ${{ vars.member }} is a cluster of its own now; a copy of it as it was lies beside it.'

      - name: it holds what the copy held
        assert:
          - that: steps.force.revision == steps.tried.revision && steps.force.keys == steps.tried.keys
            else: 'the forced member is at revision ${{ steps.force.revision }} with ${{ steps.force.keys }} keys, and its copy was at ${{ steps.tried.revision }} with ${{ steps.tried.keys }}. As it was, the data lies in ${{ steps.force.kept }}.'

      # The flag has been used up on loopback; what would make a new cluster at every start must not be in there.
      - name: '${{ vars.host }}: write the configuration'
        uses: etcd.config.write
        with:
          cluster: '${{ inputs.cluster }}'
          member: '${{ vars.member }}'
          from: '${{ vars.host }}'
          host: '${{ vars.host }}'
          initialCluster: "${{ vars.member + '=' + steps.force.peerUrls[0] }}"
          state: existing
          settings: { force-new-cluster: '' }
      - name: '${{ vars.host }}: let etcd be started'
        uses: service.enable
        with: { cluster: '${{ inputs.cluster }}', host: '${{ vars.host }}' }
      - name: '${{ vars.member }}: start etcd on ${{ vars.host }}'
        uses: service.start
        with:
          cluster: '${{ inputs.cluster }}'
          host: '${{ vars.host }}'
          acknowledgeUnreachable: '${{ inputs.acknowledgeUnreachable }}'

      - id: alone
        name: '${{ vars.member }} serves as a cluster of one'
        gate: etcd.inspect
        with: { cluster: '${{ inputs.cluster }}', hash: false }
        until: >-
          gate.voters == 1 && gate.leader == vars.member && gate.byName[vars.member].healthy &&
          gate.byName[vars.member].peerHost == vars.host && gate.revision >= steps.tried.revision
        stable: ${{ inputs.stable }}
        every: 200ms
        timeout: 5m

      - id: gone
        forEach: steps.left.hosts.filter(h, h.member != "" && h.host != vars.host)
        as: other
        steps:
          - name: 'inventory: ${{ other.member }} is gone'
            uses: inventory.remove
            with:
              {
                cluster: '${{ inputs.cluster }}',
                member: '${{ other.member }}',
                keepHost: '${{ other.reachable }}',
              }

      - uses: etcd.backup
        with: { cluster: '${{ inputs.cluster }}' }

      # A learner costs the one member nothing while it starts; a second voter would stall it.
      - id: grow
        forEach: steps.plan.seats.filter(s, s.member != vars.member)
        as: seat
        steps:
          - call: etcd-add-member
            with:
              cluster: '${{ inputs.cluster }}'
              name: '${{ seat.member }}'
              to: '${{ seat.host }}'
              backup: false
              stable: '${{ inputs.stable }}'

      - uses: etcd.probe.write
        with: { cluster: '${{ inputs.cluster }}' }
      - uses: etcd.backup
        with: { cluster: '${{ inputs.cluster }}' }
      - name: tell all that depends on the membership
        call: etcd-after-change
        with: { cluster: '${{ inputs.cluster }}' }

  - id: after
    name: look at every member once more
    uses: etcd.inspect
    with: { cluster: '${{ inputs.cluster }}' }

outputs:
  survivor: '${{ vars.member }}'
  host: '${{ vars.host }}'
  identity: '${{ inputs.identity }}'
  revisionOfSurvivor: '${{ steps.tried.revision }}'
  keys: '${{ steps.tried.keys }}'
  snapshot: '${{ steps.tried.path }}'
  entriesLost: '${{ vars.behind }}'
  entriesDropped: '${{ vars.unsure }}'
  notSeen: '${{ vars.unseen }}'
  clusterIdBefore: '${{ steps.left.clusterId }}'
  clusterId: '${{ steps.after.clusterId }}'
  revision: '${{ steps.after.revision }}'
  hash: '${{ steps.after.hash }}'
  agree: '${{ steps.after.agree }}'
  members: '${{ steps.after.members.map(m, m.name + " on " + m.host) }}'
  left: '${{ steps.plan.left }}'
