# yaml-language-server: $schema=../docs/runbook.schema.json
runbook: 1
name: etcd-recover
title: Recover a cluster that has lost its quorum
description: |
  The one to begin with when the quorum is lost. Looks at everything that is left (members, data directories, logs,
  backups), says what each way would lose and which it would choose, asks, and goes that way: starting the members
  again where enough of them have their data, else etcd-restore-survivor or etcd-restore-snapshot.

quorum: lost

inputs:
  cluster:
    type: cluster
    description: The cluster to recover
  way:
    type: enum
    values: [recommended, start, survivor, snapshot]
    default: recommended
    description: Which way to go; what is recommended unless said
  acknowledgeUnreachable:
    type: list
    default: []
    description: Hosts that cannot be reached, and on which you have made certain that etcd never starts again with its data
  stable:
    type: duration
    default: 10s
    description: How long the members must stay healthy

cluster: ${{ inputs.cluster }}

steps:
  - id: survey
    uses: recover.survey
    with: { cluster: '${{ inputs.cluster }}' }
    onFailure: fail

  - name: the quorum is lost
    onFailure: fail
    assert:
      - that: steps.survey.lost
        else: '${{ inputs.cluster }} has not lost its quorum: ${{ steps.survey.why }} Use a runbook for a cluster that works, such as etcd-replace-member.'

  - set:
      way: '${{ inputs.way == "recommended" ? steps.survey.recommend : inputs.way }}'
      able: '${{ steps.survey.hosts.filter(h, h.member != "" && h.readable && h.clusterId == steps.survey.clusterId).map(h, h.host) }}'

  - name: there is a way
    onFailure: fail
    assert:
      - that: vars.way != "none"
        else: "nothing is left that ${{ inputs.cluster }} could be recovered from: ${{ steps.survey.because }} ${{ steps.survey.unknown.join(' ') }}"
      - that: vars.way != "start" || vars.able.size() > 0
        else: 'no member has data that it could be started with.'
      - that: vars.way != "snapshot" || steps.survey.snapshot.possible
        else: '${{ steps.survey.snapshot.loses }}'
      - that: vars.way != "survivor" || steps.survey.hosts.exists(h, h.member != "" && h.data == "there")
        else: '${{ steps.survey.survivor.loses }}'

  - id: consent
    name: go the way of "${{ vars.way }}"
    approve:
      message: |
        ${{ steps.survey.summary }}

        **To be done: ${{ vars.way }}.** Hosts you answer for: ${{ inputs.acknowledgeUnreachable.size() == 0 ? 'none' : inputs.acknowledgeUnreachable.join(', ') }}.

  - id: again
    name: start the members that have their data
    if: vars.way == "start"
    steps:
      - forEach: vars.able
        as: host
        steps:
          - uses: service.enable
            with: { cluster: '${{ inputs.cluster }}', host: '${{ host }}' }
      - uses: service.startTogether
        with:
          cluster: '${{ inputs.cluster }}'
          hosts: '${{ vars.able }}'
          acknowledgeUnreachable: '${{ inputs.acknowledgeUnreachable }}'
      - name: the quorum is back
        gate: etcd.inspect
        with: { cluster: '${{ inputs.cluster }}', hash: false }
        until: gate.leader != "" && gate.margin >= 0
        stable: ${{ inputs.stable }}
        every: 500ms
        timeout: 5m
        else: 'the members were started and do not come to serve. Look at their logs, or go another way (etcd-recover with way: survivor).'

  - id: fromSurvivor
    if: vars.way == "survivor"
    steps:
      - call: etcd-restore-survivor
        with:
          cluster: '${{ inputs.cluster }}'
          acknowledgeUnreachable: '${{ inputs.acknowledgeUnreachable }}'
          approved: true
          stable: '${{ inputs.stable }}'

  - id: fromSnapshot
    if: vars.way == "snapshot"
    steps:
      - call: etcd-restore-snapshot
        with:
          cluster: '${{ inputs.cluster }}'
          acknowledgeUnreachable: '${{ inputs.acknowledgeUnreachable }}'
          approved: true
          stable: '${{ inputs.stable }}'

  - id: after
    name: look at every member once more
    uses: etcd.inspect
    with: { cluster: '${{ inputs.cluster }}' }

outputs:
  way: '${{ vars.way }}'
  because: '${{ steps.survey.because }}'
  lost: '${{ vars.way == "start" ? "" : vars.way == "survivor" ? steps.survey.survivor.loses : steps.survey.snapshot.loses }}'
  knownRevision: '${{ steps.survey.knownRevision }}'
  clusterIdBefore: '${{ steps.survey.clusterId }}'
  clusterId: '${{ steps.after.clusterId }}'
  revision: '${{ steps.after.revision }}'
  margin: '${{ steps.after.margin }}'
  problems: '${{ steps.after.problems }}'
