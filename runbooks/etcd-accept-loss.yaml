# yaml-language-server: $schema=../docs/runbook.schema.json
runbook: 1
name: etcd-accept-loss
title: Accept the served data after a reset, a clone or a loss
situation: The cluster has lost writes or has split
listed: diagnosis
description: |
  Use this when etcd-inspect reports lost writes but you want to keep the data that is served, for example because you
  reset, cloned or restored the cluster yourself. After approval, the run records a new timeline on the hosts and takes
  a backup, which copies that record to the backup destinations. The loss is not reported again. No data is changed, but
  recoveries now prefer the new backups, and the older ones can be pruned.
inputs:
  cluster: { type: cluster, description: The cluster whose served data to keep }

checks:
  - id: before
    uses: etcd.survey
  - set:
      lost: ${{ steps.before.findings.filter(f, f.code == "writes-lost") }}
      hosts: >-
        ${{ steps.before.workHost != "" ? [steps.before.workHost] :
        steps.before.hosts.map(h, h.reachable && h.member != "" && steps.before.etcd.byName[h.member].healthy, h.host) }}
  - name: a single cluster is serving and has lost writes
    assert:
      - that: vars.lost.size() > 0
        else: ${{ inputs.cluster }} is not known to be serving with lost writes. ${{ steps.before.advice[0] }}
      - that: vars.hosts.size() > 0
        else: No healthy member of ${{ inputs.cluster }} is reachable over SSH. ${{ steps.before.summary }}.

steps:
  - id: consent
    name: accept the loss
    onFailure: fail
    approve:
      covers: { harm: data-loss, source: '${{ steps.before.history.served.host }}' }
      consequences:
        - { kind: problem, text: '${{ inputs.cluster }} has lost committed writes.' }
        - { kind: change, text: 'keep the served data (revision ${{ steps.before.history.served.revision }}).' }
        - kind: loss
          brief: all writes that the served data lacks.
          text: the writes that exist only in ${{ vars.lost[0].evidence.map(e, e.fact == "newer", e.value).join('') }}.
        - { kind: undo, text: Older backups can still be restored by name until they are pruned. }
  - id: begun
    uses: timeline.begin
    with:
      hosts: ${{ vars.hosts }}
      branch: { replaces: '${{ steps.before.history.timeline }}', parent: '', revision: 0 }
      givenUp: ${{ steps.before.history.copies.map(c, c.kind == "member" && c.lost, c.host + "/" + c.memberId) }}
    undo: timeline.cancel
  - id: saved
    call: etcd.try-backup

outputs:
  summary: >-
    ${{ inputs.cluster }} goes on with the data that it serves now, which ${{ steps.saved.path == "" ?
    "has no backup yet" : "is backed up in `" + steps.saved.host + ":" + steps.saved.path + "`" }}.
  timeline: ${{ steps.begun.timeline }}
  backup: ${{ steps.saved.path }}
  backupHost: ${{ steps.saved.host }}
