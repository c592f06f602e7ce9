# yaml-language-server: $schema=../docs/runbook.schema.json
runbook: 1
name: etcd-force-stop
title: Back up and stop a cluster that is unhealthy or split
situation: The cluster has lost writes or has split
listed: diagnosis
description: |
  Use this to stop members that serve the wrong data, for example because they started without their data disk. After
  approval, the run backs up each cluster that is serving on the members' hosts, and stops etcd on all of them that it
  can reach. It does not check that they can start again, and it cannot be approved in advance. Afterwards, run
  etcd-inspect. For a healthy cluster, use etcd-stop-cluster.
inputs:
  cluster: { type: cluster, description: The cluster to stop }

checks:
  - id: before
    uses: etcd.survey
    with: { hash: false }
  - set: # A member that was added or moved by hand runs on a host that the inventory lists as a spare.
      own: >-
        ${{ steps.before.hosts.filter(h, h.reachable && !h.leftOut && (h.member != "" ||
        h.service == "running" && h.clusterId != "" && h.clusterId == steps.before.etcd.clusterId)) }}
  - set:
      hosts: ${{ vars.own.map(h, h.host) }}
      running: ${{ vars.own.map(h, h.service == "running", h.host) }}
  - name: a member can be reached
    assert:
      - that: vars.hosts.size() > 0
        else: No host of ${{ inputs.cluster }} is reachable over SSH. ${{ steps.before.advice[0] }}

steps:
  - id: consent # The codes are those of a recovery's question, so a recovery does not ask twice.
    name: accept an outage of ${{ inputs.cluster }}
    onFailure: fail
    approve:
      covers: { harm: outage }
      consequences:
        - { kind: problem, code: state, text: '${{ steps.before.summary }}.' }
        - kind: change
          code: back-up-and-stop
          text: back up every cluster that is serving, and stop etcd on ${{ vars.hosts.join(', ') }}.
        - { kind: effect, code: outage, text: '${{ inputs.cluster }} is down until it is recovered.' }
        - kind: note
          brief: what happens to the data
          text: No data is changed. If you then bring back other data, the writes served now remain in that backup.
      message: >-
        ${{ steps.before.advice[0] }}
        ${{ steps.before.history.copies.map(c, c.keys.size() > 0 && !c.lost,
        'The data on ' + c.host + ' has writes of its own (latest keys: ' + c.keys.join(', ') + ').').join(' ') }}
  - id: stop
    uses: service.stopServing
    with: { hosts: '${{ vars.hosts }}' }
    undo:
      - if: vars.running.size() > 0
        uses: service.startTogether
        with: { hosts: '${{ vars.running }}' }

outputs:
  summary: >-
    etcd is stopped on ${{ vars.hosts.join(", ") }}.
  highlights: [backups]
  stopped: ${{ vars.hosts }}
  backups: ${{ steps.stop.backups }}
  todo: >-
    ${{ ["Recover the cluster: `quorate run etcd-recover -c " + inputs.cluster + "`"] }}
