# yaml-language-server: $schema=../docs/runbook.schema.json
runbook: 1
name: etcd-restore-to-time
title: Take the whole cluster back to a time or a revision
situation: Data was deleted or spoilt by mistake
description: |
  Use this when all later writes have to be undone. For some keys only, etcd-restore-keys needs no outage. The run first
  restores that state from the backups beside the data, and so finds a missing or damaged piece while the cluster still
  serves. It says what will be undone, and asks. Then it takes a backup of the present, stops all members, and restores
  them as etcd-restore-snapshot does. On a control plane of Kubernetes it does that as kubernetes-restore does. Without
  a continuous backup, the state is that of the last snapshot before the time. It also works when the quorum is lost.
quorum: lost
inputs:
  cluster: { type: cluster, description: The cluster to restore }
  time:
    {
      type: string,
      pick: time,
      default: '',
      description: 'A time with its zone, such as 2027-03-01T02:00:30Z, or 10m for ago',
    }
  revision: { type: integer, default: 0, min: 0, description: 'A revision, instead of a time' }
  timeline:
    { type: string, default: '', description: "From `quorate backups`. Default: the cluster's own at that time" }
  acknowledgeUnreachable:
    type: list
    pick: host
    default: []
    description: Hosts that cannot be reached. Naming one confirms that etcd never starts there again with its old data
  stable: { type: duration, default: 10s, description: How long the restored cluster must stay healthy }
with:
  choice: ${{ steps.choice }}
  plan: ${{ steps.plan }}
  stable: ${{ inputs.stable }}

checks:
  - name: there is a time or a revision
    assert:
      - that: (inputs.time == "") != (inputs.revision == 0)
        else: Set either time or revision.
  - parallel:
      - id: survey
        uses: recover.survey
        with: { verify: 0 }
      - id: before
        uses: etcd.inspect
        with: { tolerate: [NOSPACE] }
        allowProblems: true
      - id: plane
        uses: kubernetes.inspect
        with: { etcd: true }
        allowProblems: true
  - name: the cluster can be stopped
    assert:
      - that: steps.survey.lost || steps.before.problems.size() == 0
        else: >-
          ${{ inputs.cluster }} may have its quorum, and is not healthy: ${{ steps.before.problems.join(' ') }} Run
          etcd-inspect, and follow its advice first.
      - that: steps.plane.planes.size() == 0 || steps.plane.obstacles.size() == 0
        else: ${{ steps.plane.obstacles.join(' ') }} Nothing was changed.
      - that: steps.plane.planes.size() == 0 || steps.plane.unreachable.all(h, h in inputs.acknowledgeUnreachable)
        else: >-
          The control plane on ${{ steps.plane.unreachable.join(', ') }} cannot be stopped. Bring the host back, or make
          certain that it stays off and name it under acknowledgeUnreachable.
  - id: point
    uses: backup.point
    allowProblems: true # One place that has the state is enough. The question names the others.
    with:
      time: ${{ inputs.time }}
      revision: ${{ inputs.revision }}
      timeline: ${{ inputs.timeline }}
      verify: false
  - set:
      since: { revision: -1, created: 0, changed: 0, older: 0, names: '${{ [""].take(0) }}' }
      backup: ''
  - id: counted
    if: '!steps.survey.lost && steps.before.clusterId == steps.point.clusterId && steps.point.ownership == "own"'
    steps:
      - id: since
        uses: keys.since
        with:
          revision: ${{ steps.point.revision }}
      - set:
          since: ${{ steps.since }}
  - id: choice
    uses: recover.choose
    with:
      survey: ${{ steps.survey }}
      point: ${{ steps.point }}
      since: ${{ vars.since }}
      acknowledgeUnreachable: ${{ inputs.acknowledgeUnreachable }}
      planes: ${{ steps.plane.planes }}
  - id: plan
    uses: recover.plan
    with:
      choice: ${{ steps.choice }}

steps:
  - phase: Restore that state beside the data, and ask
    onFailure: rollback
  - id: prepared
    call: etcd.prepare-restore
    with: { approved: false }

  - phase: Take a backup of the present, and stop the cluster # The run has done all its reading by now.
  - id: present
    if: '!steps.survey.lost'
    steps:
      - id: stopped
        call: etcd-stop-cluster
        with: { approved: true }
      - set:
          backup: ${{ steps.stopped.backupHost }}:${{ steps.stopped.backup }}
  - if: steps.plane.planes.size() > 0
    call: kubernetes.stop-control-plane
    with:
      hosts: ${{ steps.plane.planes }}

  - phase: Replace the members
  - call: etcd.replace-cluster
    with:
      restore: ${{ steps.prepared.restore }}
      withData: ${{ steps.prepared.withData }}
  - if: steps.plane.planes.size() > 0
    call: kubernetes.start-control-plane
    with:
      before: ${{ steps.plane }}
      revision: ${{ steps.point.revision }}
  - id: after
    gate: etcd.inspect
    with: { hash: false }
    until: gate.leader != ""

outputs:
  state: ${{ steps.point.text }}
  restoredRevision: ${{ steps.point.revision }}
  wholeUntil: ${{ steps.point.wholeUntil }}
  undone: ${{ steps.prepared.restore.lost }}
  backupOfThePresent: ${{ vars.backup }}
  clusterId: ${{ steps.after.clusterId }}
