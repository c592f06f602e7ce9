# yaml-language-server: $schema=../docs/runbook.schema.json
runbook: 1
name: etcd-restore-keys
title: Restore keys while the cluster is running
situation: Data was deleted or corrupted by mistake
listed: first
description: |
  The run reads an earlier state of a key, a prefix, a Kubernetes namespace or all keys: by default, the state before
  the latest burst of deletions. It uses the cluster's own history if possible, and otherwise the backups. etcd-key-history shows
  the bursts. The run shows which keys would be restored and asks for approval. It writes
  only missing keys unless `overwrite` is set, and skips any key that a client has written in the meantime. Keys with a
  lease are not restored, nor are the internal keys of k3s and RKE2.
  Values never reach the audit log, chat or Temporal. The `undo` output is the command that
  reverts the restore. For Kubernetes objects, the run stops the controller managers while it writes, because their
  garbage collector would otherwise delete the objects.
inputs:
  cluster: { type: cluster, description: The cluster }
  key: { type: string, choice: Keys to restore, default: '', description: Restore this key }
  prefix: { type: string, choice: Keys to restore, default: '', description: Restore all keys with this prefix }
  namespace:
    {
      type: string,
      choice: Keys to restore,
      default: '',
      description: Restore this Kubernetes namespace and its objects,
    }
  everything: { type: boolean, choice: Keys to restore, default: false, description: Restore all keys }
  time:
    type: string
    pick: time
    default: ''
    description: >-
      A time with a time zone, such as 2027-03-01T02:00:30Z, or an age, such as 10m. Default: before the latest burst of deletions
  revision: { type: integer, default: 0, min: 0, description: 'A revision to restore, instead of a time' }
  timeline:
    { type: string, default: '', description: 'A timeline from `quorate backups`. Default: the one active then' }
  overwrite: { type: boolean, default: false, description: Also reset existing keys to their earlier values }
  host:
    {
      type: string,
      pick: host,
      default: '',
      description: "The cluster host to work on. Default: the work host, or a follower's",
    }
with:
  host: ${{ vars.host }}
  hosts: ${{ [vars.host] }}
  path: ${{ steps.staged.path }}

checks:
  - id: before
    uses: etcd.inspect
    with: { hash: false }
    allowProblems: true
  - id: found
    uses: keys.locate
    with:
      key: ${{ inputs.key }}
      prefix: ${{ inputs.prefix }}
      namespace: ${{ inputs.namespace }}
      everything: ${{ inputs.everything }}
      time: ${{ inputs.time }}
      revision: ${{ inputs.revision }}
      timeline: ${{ inputs.timeline }}
      overwrite: ${{ inputs.overwrite }}
  - set:
      hosts: >-
        ${{ steps.found.workHost != "" ? [steps.found.workHost] :
        steps.before.members.map(m, m.healthy && !m.isLeader, m.host) +
        steps.before.members.map(m, m.isLeader, m.host) }}
  - name: a host is available to work on
    assert:
      - that: inputs.host != "" || vars.hosts.size() > 0
        else: No member of ${{ inputs.cluster }} is healthy. Run etcd-inspect and follow its advice first.
  - set:
      host: '${{ inputs.host == "" ? vars.hosts[0] : inputs.host }}'
      snapshot: ''
      controllers: ${{ [""].take(0) }}
      unstopped: ''
  - id: kubernetes # The garbage collector caches missing owners until it is restarted.
    if: (inputs.key + inputs.prefix).startsWith("/registry/") || (inputs.key == "" && "/registry/".startsWith(inputs.prefix))
    steps:
      - id: plane
        uses: kubernetes.inspect
        allowProblems: true
      - set:
          controllers: >-
            ${{ steps.plane.hosts.map(h, h.kubelet && "kube-controller-manager" in h.runs + h.waits, h.host) }}
          beyond: >-
            ${{ steps.plane.hosts.map(h, !h.reachable || "kube-controller-manager" in h.unmanaged + (h.kubelet ? [] : h.runs),
            h.host) }}
      - set:
          unstopped: >-
            ${{ vars.controllers.size() > 0 && vars.beyond.size() == 0 ? "" :
            "this run cannot stop kube-controller-manager" + (vars.beyond.size() == 0 ? "" : " on " + vars.beyond.join(", ")) +
            ". If it is running, its garbage collector may delete restored objects that have an owner. Stop it before you approve, and start it afterwards." }}

steps:
  - phase: Read the old keys
    onFailure: rollback
  - id: backup
    if: '!steps.found.inHistory'
    steps:
      - id: sent
        name: copy the snapshot to ${{ vars.host }}
        uses: snapshot.distribute
        with:
          host: ${{ steps.found.point.host }}
          path: ${{ steps.found.point.path }}
          to: ${{ [vars.host] }}
        onFailure: rollback
        undo: snapshot.discard
      - set:
          snapshot: ${{ steps.sent.paths[vars.host] }}
  - id: staged
    uses: keys.stage
    with:
      key: ${{ inputs.key }}
      prefix: ${{ inputs.prefix }}
      namespace: ${{ inputs.namespace }}
      everything: ${{ inputs.everything }}
      point: ${{ steps.found.point }}
      snapshot: ${{ vars.snapshot }}
      overwrite: ${{ inputs.overwrite }}
    undo: keys.discard
  - if: vars.snapshot != ""
    uses: snapshot.discard
  - set:
      controllers: '${{ steps.staged.objects > 0 ? vars.controllers : [] }}'
      unstopped: '${{ steps.staged.objects > 0 ? vars.unstopped : "" }}'
      count: ${{ steps.staged.missing.count + steps.staged.overwritten.count }}
      skipped: ${{ steps.staged.kept.count + steps.staged.leased.count + steps.staged.patroni.count }}
      reasons: >-
        ${{ steps.staged.kept.count == 0 ? "" :
        " " + string(steps.staged.kept.count) + " have a different value and are skipped because overwrite is not set: " +
        steps.staged.kept.names.join(", ") + "." }}${{ steps.staged.leased.count == 0 ? "" :
        " " + string(steps.staged.leased.count) + " have a lease and are skipped: " +
        steps.staged.leased.names.join(", ") + "." }}${{ steps.staged.patroni.count == 0 ? "" :
        " " + string(steps.staged.patroni.count) + " are skipped because Patroni would act on their old values: " +
        steps.staged.patroni.names.join(", ") + ". Use patronictl to change its role or slots. " +
        "See \"A restore keeps Patroni's current configuration\" in CHANGELOG.md." }}
  - set:
      others: ${{ steps.staged.same }} keys are unchanged.${{ vars.reasons }}
  - name: there are keys to restore
    onFailure: fail
    assert:
      - that: steps.staged.path != ""
        else: >-
          There are no keys to restore. ${{ steps.found.deletion.text }} ${{ steps.found.point.text }} ${{ vars.others }}
          ${{ steps.found.deletion.stayingText }}
  - id: consent
    name: 'restore ${{ vars.count }} key${{ vars.count == 1 ? "" : "s" }}'
    approve:
      covers: { harm: change }
      consequences:
        - { kind: problem, text: '${{ steps.found.deletion.text }}', brief: '${{ steps.found.deletion.brief }}' }
        - kind: change
          brief: >-
            restore ${{ vars.count }} ${{ steps.staged.overwritten.count == 0 ? "missing " : "" }}key${{
            vars.count == 1 ? "" : "s" }} as of revision ${{ steps.found.point.revision }}:
            ${{ (steps.staged.missing.names + steps.staged.overwritten.names).take(3).join(", ") }}${{
            vars.count > 3 ? ", …" : "." }}
          text: >-
            restore keys in ${{ inputs.cluster }} from this state: ${{ steps.found.point.text }}
            ${{ steps.staged.missing.count }} missing keys will be created. ${{ steps.staged.missing.names.join(", ") }}
        - { kind: warning, text: '${{ steps.found.deletion.doubt }}', brief: '${{ steps.found.deletion.doubtBrief }}' }
        - kind: warning
          text: ${{ steps.found.deletion.overwrite }}
          brief: most were overwritten just before, and get those last values. The details show how to get earlier ones.
        - kind: warning
          text: ${{ steps.found.deletion.stayingText }}
          brief: ${{ steps.found.deletion.stayingBrief }}
        - if: vars.skipped > 0
          kind: warning
          brief: >-
            ${{ vars.skipped }} will be skipped:
            ${{ (steps.staged.kept.names + steps.staged.leased.names + steps.staged.patroni.names).take(2).join(", ") }}${{
            vars.skipped > 2 ? ", …" : "." }}
          text: of the other keys,${{ vars.reasons }}
        - if: steps.found.point.ownership in ["other", "unknown"]
          kind: warning
          text: the backup may be from another cluster.
        - { kind: warning, text: '${{ vars.unstopped }}', brief: stop kube-controller-manager first. }
        - if: steps.staged.overwritten.count > 0
          kind: loss
          brief: the current values of ${{ steps.staged.overwritten.count }} overwritten keys.
          text: >-
            ${{ steps.staged.overwritten.count }} keys will be overwritten. ${{ steps.staged.overwritten.names.join(", ") }}
        - if: vars.controllers.size() > 0
          kind: effect
          brief: kube-controller-manager will be paused.
          text: >-
            kube-controller-manager will be stopped on ${{ vars.controllers.join(", ") }} during the write so that its
            garbage collector does not delete the objects. Pods keep running.
        - { kind: undo, text: Undo with etcd-undo-keys. }

  - phase: Write the keys
  - id: stopControllers
    if: vars.controllers.size() > 0
    call: kubernetes.stop-everywhere
    with: { hosts: '${{ vars.controllers }}', what: the controller manager, components: [kube-controller-manager] }
  - id: put
    uses: keys.put
    undo: keys.undo
  - id: startControllers
    if: vars.controllers.size() > 0
    steps:
      - call: kubernetes.start-everywhere
        with: { hosts: '${{ vars.controllers }}', what: the controller manager, components: [kube-controller-manager] }
      - name: the controller managers are running again
        gate: kubernetes.inspect
        until: gate.hosts.all(h, !(h.host in vars.controllers) || "kube-controller-manager" in h.runs)
        timeout: 10m
        else: >-
          The keys were restored, but not every controller manager is running. Check the kubelet log on the affected
          hosts.

outputs:
  summary: >-
    Restored ${{ countOf(steps.put.done, "key") }} in ${{ inputs.cluster }} as of revision ${{
    steps.found.point.revision }}. ${{ vars.others }}
  highlights: [writtenMeanwhile, stillMissing, undo]
  from: ${{ steps.found.point.text }}
  restored: ${{ steps.put.done }}
  writtenMeanwhile: ${{ steps.put.passedNames }}
  others: ${{ vars.others }}
  stillMissing: ${{ steps.found.deletion.stayingText }}
  warnings: ${{ [steps.found.deletion.doubt, steps.found.deletion.overwrite].filter(text, text != "") }}
  undo: >-
    quorate run etcd-undo-keys --cluster ${{ inputs.cluster }} --input host=${{ vars.host }}
    --input path=${{ steps.staged.path }}
  todo: >-
    ${{ vars.unstopped == "" ? [] : ["Start kube-controller-manager again, if you stopped it."] }}
