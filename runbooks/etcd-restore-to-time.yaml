# yaml-language-server: $schema=../docs/runbook.schema.json
runbook: 1
name: etcd-restore-to-time
title: Restore the whole cluster to a point in time or a revision
situation: Data was deleted or corrupted by mistake
description: |
  Use this when all later writes must be undone. To restore only some keys without an outage, use etcd-restore-keys. The
  run first stages the requested state from the backups, so a missing or corrupted segment is detected while the cluster
  is still serving. It shows what will be undone and asks for approval. It then backs up the current state, stops all
  members and restores them as etcd-recover does. A time that the backups do not cover is refused, and the refusal
  names the nearest ones. This runbook also works when quorum is lost.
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
    repeatable: false
    pick: host
    default: []
    description: Unreachable hosts. Listing one confirms that etcd will never start there with its old data
  keepLeases: { type: boolean, default: false, description: 'Restore leases as they are, so that old locks can return' }
  stable: { type: duration, default: 10s, description: How long the restored cluster must stay healthy }

checks:
  - name: a time or a revision is specified
    assert:
      - that: (inputs.time == "") != (inputs.revision == 0)
        else: Set either time or revision.
  - parallel:
      - id: before
        uses: etcd.inspect
        with: { tolerate: [NOSPACE] }
        allowProblems: true
      - id: point
        uses: backup.point
        allowProblems: true # Only one destination needs to have this state. The approval request lists the others.
        with:
          time: ${{ inputs.time }}
          revision: ${{ inputs.revision }}
          timeline: ${{ inputs.timeline }}
          verify: false
  - id: since
    call: etcd.writes-since
    with:
      revision: ${{ steps.point.revision }}
      isServed: >-
        ${{ steps.before.quorumLives == "yes" && steps.before.clusterId == steps.point.clusterId &&
        steps.point.ownership == "own" }}
  - id: decided
    call: etcd.decide-recovery
    with:
      point: ${{ steps.point }}
      since: ${{ steps.since }}
      acknowledgeUnreachable: ${{ inputs.acknowledgeUnreachable }}
      keepLeases: ${{ inputs.keepLeases }}
  - name: the cluster can be stopped
    assert:
      - that: steps.decided.situation == "down" || steps.before.problems.size() == 0
        else: >-
          ${{ inputs.cluster }} is unhealthy but may still have quorum: ${{ steps.before.problems.join(' ') }} Run
          etcd-inspect and follow its advice first.

steps:
  - id: recovered
    call: etcd.recover
    with: { decision: '${{ steps.decided }}', stable: '${{ inputs.stable }}' }

outputs:
  summary: ${{ steps.recovered.summary }}
  highlights: [undone, patroni, lostObjects, revivedObjects, unknownPods]
  warning: ${{ steps.recovered.result.warning }}
  state: ${{ steps.point.text }}
  restoredRevision: ${{ steps.point.revision }}
  wholeUntil: ${{ steps.point.wholeUntil }}
  undone: ${{ steps.recovered.result.lost }}
  backupOfThePresent: ${{ steps.recovered.result.saved.join("") }}
  clusterId: ${{ steps.recovered.after.clusterId }}
  endpointsBefore: ${{ steps.recovered.plan.endpointsBefore }}
  endpoints: ${{ steps.recovered.plan.endpoints }}
  patroni: ${{ steps.recovered.result.patroni }}
  lostObjects: ${{ steps.recovered.result.kubernetes.lostObjects }}
  revivedObjects: ${{ steps.recovered.result.kubernetes.revivedObjects }}
  unknownPods: ${{ steps.recovered.result.kubernetes.unknownPods }}
  notKnown: ${{ steps.recovered.result.kubernetes.notKnown }}
  todo: ${{ steps.recovered.result.todo }}
