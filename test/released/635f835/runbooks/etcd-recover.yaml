# yaml-language-server: $schema=../docs/runbook.schema.json
runbook: 1
name: etcd-recover
title: Recover a cluster that has lost its quorum
description: |
  Start with this runbook when the quorum is lost. The run examines the remaining members, data directories,
  logs and backups. It shows what each way to recover would lose, recommends one, and asks for approval. If
  enough members still have their data, it starts them again. Otherwise it uses etcd-restore-survivor or
  etcd-restore-snapshot.

quorum: lost

inputs:
  cluster:
    type: cluster
    description: The cluster to recover
  way:
    type: enum
    values: [recommended, start, survivor, snapshot]
    default: recommended
    description: 'The way to recover. Default: the one that the run recommends'
  acknowledgeUnreachable:
    type: list
    default: []
    description: Hosts that cannot be reached. By naming them, you confirm that etcd never starts there again with its old data
  stable:
    type: duration
    default: 10s
    description: How long the recovered members must stay healthy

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
        else: '${{ inputs.cluster }} has not lost its quorum: ${{ steps.survey.why }} Use a runbook for a working cluster, such as etcd-replace-member.'

  - name: tell people that the quorum is lost
    notify:
      message: '${{ inputs.cluster }} has lost its quorum and takes no writes. ${{ steps.survey.summary }}'

  - name: no other problem must be fixed first
    if: inputs.way == "recommended"
    onFailure: fail
    assert:
      - that: steps.survey.mendFirst == ""
        else: '${{ steps.survey.mendFirst }}'

  - set:
      way: '${{ inputs.way == "recommended" ? steps.survey.recommend : inputs.way }}'
      able: '${{ steps.survey.hosts.filter(h, h.member != "" && h.readable && h.clusterId == steps.survey.clusterId).map(h, h.host) }}'

  - name: the chosen way is possible
    onFailure: fail
    assert:
      - that: vars.way != "none"
        else: "${{ inputs.cluster }} cannot be recovered, because no usable data or backup was found: ${{ steps.survey.because }} ${{ steps.survey.unknown.join(' ') }}"
      - that: vars.way != "start" || vars.able.size() > 0
        else: 'No member has data to start with. Choose another way.'
      - that: vars.way != "snapshot" || steps.survey.snapshot.possible
        else: '${{ steps.survey.snapshot.loses }}'
      - that: vars.way != "survivor" || steps.survey.hosts.exists(h, h.member != "" && h.data == "there")
        else: '${{ steps.survey.survivor.loses }}'

  - id: consent
    name: 'recover (way: ${{ vars.way }})'
    approve:
      message: |
        ${{ steps.survey.summary }}

        **Way: ${{ vars.way }}.** Hosts that you confirm are off: ${{ inputs.acknowledgeUnreachable.size() == 0 ? 'none' : inputs.acknowledgeUnreachable.join(', ') }}.

  - name: recover ${{ inputs.cluster }}
    steps:
      - id: again
        name: start the members that have their data
        if: vars.way == "start"
        steps:
          - forEach: vars.able
            as: host
            maxParallel: 10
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
            else: 'The members started, but the cluster still has no quorum. Look at their logs, or run etcd-recover with way: survivor.'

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
    always:
      - name: tell people how it ended
        notify:
          message: 'The recovery of ${{ inputs.cluster }} (way: ${{ vars.way }}) ended: ${{ outcome }}.'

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
