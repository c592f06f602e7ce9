# yaml-language-server: $schema=../docs/runbook.schema.json
runbook: 1
name: etcd-restore-to-time
title: Restore the whole cluster to a point in time or a revision
situation: Data was deleted or corrupted by mistake
description: |
  Use this when all later writes must be undone. To restore only some keys without an outage, use etcd-restore-keys. The
  run first stages the requested state from the backups, so a missing or corrupted segment is detected while the cluster
  is still serving. It shows what will be undone and asks for approval. It then backs up the current state, stops all
  members and restores them in the same way as etcd-restore-snapshot, or as kubernetes-restore on a Kubernetes control
  plane. A time that the backups do not cover is refused, and the refusal names the nearest ones. This runbook also
  works when quorum is lost.
quorum: lost
inputs:
  cluster: { type: cluster, description: The cluster to restore }
  time:
    {
      type: string,
      choice: Restore point,
      pick: time,
      default: '',
      description: 'A time with a time zone, such as 2027-03-01T02:00:30Z, or an age, such as 10m',
    }
  revision:
    {
      type: integer,
      choice: Restore point,
      default: 0,
      min: 0,
      description: 'A revision to restore, instead of a time',
    }
  timeline:
    { type: string, default: '', description: 'A timeline from `quorate backups`. Default: the one active then' }
  acknowledgeUnreachable:
    type: list
    pick: host
    default: []
    description: Unreachable hosts. Listing one confirms that etcd will never start there with its old data
  keepLeases: { type: boolean, default: false, description: 'Restore leases as they are, so that old locks can return' }
  stable: { type: duration, default: 10s, description: How long the restored cluster must stay healthy }
with:
  choice: ${{ steps.choice }}
  plan: ${{ steps.plan }}
  stable: ${{ inputs.stable }}

checks:
  - name: a time or a revision is specified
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
          ${{ inputs.cluster }} is unhealthy but may still have quorum: ${{ steps.before.problems.join(' ') }} Run
          etcd-inspect and follow its advice first.
      - that: steps.plane.planes.size() == 0 || steps.plane.obstacles.size() == 0
        else: ${{ steps.plane.obstacles.join(' ') }} Nothing was changed.
      - that: steps.plane.planes.size() == 0 || steps.plane.unreachable.all(h, h in inputs.acknowledgeUnreachable)
        else: >-
          The control plane on ${{ steps.plane.unreachable.join(', ') }} cannot be stopped. Bring the host back online,
          or make sure that it stays off and list it under acknowledgeUnreachable.
  - id: point
    uses: backup.point
    allowProblems: true # Only one destination needs to have this state. The approval request lists the others.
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
      keepLeases: ${{ inputs.keepLeases }}
      point: ${{ steps.point }}
      since: ${{ vars.since }}
      acknowledgeUnreachable: ${{ inputs.acknowledgeUnreachable }}
      planes: ${{ steps.plane.planes }}
  - id: plan
    uses: recover.plan
    with:
      choice: ${{ steps.choice }}

steps:
  - phase: Stage the requested state and ask for approval
    onFailure: rollback
  - id: prepared
    call: etcd.prepare-restore
    with: { approved: false }

  - phase: Back up the current state and stop the cluster # All reads are complete by this point.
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
  - id: replaced
    call: etcd.replace-cluster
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
  endpointsBefore: ${{ steps.plan.endpointsBefore }}
  endpoints: ${{ steps.plan.endpoints }}
  patroni: ${{ steps.replaced.patroni }}
