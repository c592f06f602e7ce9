# yaml-language-server: $schema=../docs/runbook.schema.json
runbook: 1
name: etcd-restore-keys
title: Bring keys back while the cluster runs
situation: Data was deleted or spoilt by mistake
description: |
  The run reads a key, a prefix or a namespace of Kubernetes as it was: from the cluster's own history if that still has
  it, else from the backups. It shows which keys would come back, and asks. It writes only keys that do not exist, unless
  `overwrite` is set, and none that a client has written meanwhile. Keys with a lease do not come back. No value reaches
  the record, the chat or Temporal. The output `undo` is the command that takes the keys away again.
  For objects of Kubernetes it stops the controller managers while it writes, or their garbage collector would delete them.
inputs:
  cluster: { type: cluster, description: The cluster }
  key: { type: string, default: '', description: One key }
  prefix: { type: string, default: '', description: All keys that begin with this }
  namespace: { type: string, default: '', description: 'A namespace of Kubernetes, with its objects' }
  time:
    type: string
    pick: time
    default: ''
    description: 'A time with its zone, such as 2027-03-01T02:00:30Z, or 10m for ago. Default: before the last deletion'
  revision: { type: integer, default: 0, min: 0, description: 'A revision, instead of a time' }
  timeline:
    { type: string, default: '', description: "From `quorate backups`. Default: the cluster's own at that time" }
  overwrite: { type: boolean, default: false, description: Also give existing keys their former value }
  host:
    { type: string, pick: host, default: '', description: "The host of the cluster to work on. Default: a follower's" }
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
      time: ${{ inputs.time }}
      revision: ${{ inputs.revision }}
      timeline: ${{ inputs.timeline }}
  - set:
      hosts: >-
        ${{ steps.before.members.map(m, m.healthy && !m.isLeader, m.host) +
        steps.before.members.map(m, m.isLeader, m.host) }}
  - name: a member can be worked on
    assert:
      - that: inputs.host != "" || vars.hosts.size() > 0
        else: No member of ${{ inputs.cluster }} is healthy. Run etcd-inspect, and follow its advice first.
  - set:
      host: '${{ inputs.host == "" ? vars.hosts[0] : inputs.host }}'
      snapshot: ''
      controllers: ${{ [""].take(0) }}
      collector: ''
      caution: '${{ steps.found.point.ownership in ["other", "unknown"] ? "WARNING: the backup may be of another cluster. " : "" }}'
  - id: kubernetes # The garbage collector remembers which owners were absent, until it is restarted.
    if: inputs.namespace != "" || (inputs.key + inputs.prefix).startsWith("/registry")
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
          caution: >-
            ${{ vars.caution }}${{ vars.controllers.size() > 0 && vars.beyond.size() == 0 ? "kube-controller-manager stops meanwhile."
            : "WARNING: stop kube-controller-manager first." }}
          collector: >-
            ${{ vars.controllers.size() == 0 ? "" : "kube-controller-manager stops on " + vars.controllers.join(", ") +
            " during the write, so that its garbage collector keeps the objects. Pods keep running. "
            }}${{ vars.controllers.size() > 0 && vars.beyond.size() == 0 ? "" :
            "WARNING: this run cannot stop kube-controller-manager" + (vars.beyond.size() == 0 ? "" : " on " + vars.beyond.join(", ")) +
            ". If one runs, its garbage collector may delete restored objects that have an owner. Stop it before you approve, and start it afterwards." }}

steps:
  - phase: Read the former keys
    onFailure: rollback
  - id: backup
    if: '!steps.found.inHistory'
    steps:
      - id: sent
        name: '${{ vars.host }}: bring the snapshot there'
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
      point: ${{ steps.found.point }}
      snapshot: ${{ vars.snapshot }}
      overwrite: ${{ inputs.overwrite }}
    undo: keys.discard
  - if: vars.snapshot != ""
    uses: snapshot.discard
  - set:
      others: >-
        ${{ steps.staged.same }} keys are as they were.${{ steps.staged.kept.count == 0 ? "" :
        " " + string(steps.staged.kept.count) + " have another value and keep it, because overwrite is not set: " +
        steps.staged.kept.names.join(", ") + "." }}${{ steps.staged.leased.count == 0 ? "" :
        " " + string(steps.staged.leased.count) + " have a lease and are left out: " +
        steps.staged.leased.names.join(", ") + "." }}
  - name: a key would come back
    onFailure: fail
    assert:
      - that: steps.staged.path != ""
        else: No key would come back. ${{ steps.found.point.text }} ${{ vars.others }}
  - id: consent
    name: bring ${{ steps.staged.missing.count + steps.staged.overwritten.count }} keys back
    approve:
      covers: { harm: change }
      brief: |
        Proposed: restore ${{ steps.staged.missing.count }} missing keys of ${{ inputs.cluster }}, as of revision ${{ steps.found.point.revision }}.
        Data loss: the present values of ${{ steps.staged.overwritten.count }} overwritten keys. etcd-undo-keys undoes it.
        ${{ vars.caution }}
      message: >
        Keys of **${{ inputs.cluster }}** will come back from this state: ${{ steps.found.point.text }}


        **${{ steps.staged.missing.count }} keys do not exist, and will be written.**
        ${{ steps.staged.missing.names.join(", ") }}


        **${{ steps.staged.overwritten.count }} keys will be overwritten.**
        ${{ steps.staged.overwritten.names.join(", ") }}


        ${{ vars.others }} ${{ vars.collector }}

  - phase: Write them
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
      - name: the controller managers run again
        gate: kubernetes.inspect
        until: gate.hosts.all(h, !(h.host in vars.controllers) || "kube-controller-manager" in h.runs)
        timeout: 10m
        else: The keys are back, but not every controller manager runs. Read the kubelet's log there.

outputs:
  from: ${{ steps.found.point.text }}
  restored: ${{ steps.put.done }}
  writtenMeanwhile: ${{ steps.put.passedNames }}
  others: ${{ vars.others }}
  undo: >-
    quorate run etcd-undo-keys --cluster ${{ inputs.cluster }} --input host=${{ vars.host }}
    --input path=${{ steps.staged.path }}
