# yaml-language-server: $schema=../docs/runbook.schema.json
runbook: 1
name: etcd-restore-survivor
title: Rebuild a cluster from the data of a surviving member
situation: The cluster has lost quorum
description: |
  This is etcd-recover with a member's data as its source, for a cluster that has permanently lost quorum. By default
  (`identity: new`), all members are restored from a tested copy of that data, as a new cluster. No old member can join
  it, the revision never goes backwards, and the original data is not modified. With `identity: same`, the original data
  becomes a single-member cluster with the same IDs. The run then adds the other members back, one learner at a time.
quorum: lost
inputs:
  cluster: { type: cluster, description: The cluster to recover }
  host:
    {
      type: string,
      pick: host,
      default: '',
      description: 'The host whose data to use. Default: the host with the most up-to-date log',
    }
  identity:
    type: enum
    values: [new, same]
    default: new
    description: >-
      "new" restores all members at once with a new cluster ID. "same" keeps the ID and adds the members one at a time
  acknowledgeUnreachable:
    type: list
    repeatable: false
    pick: host
    default: []
    description: Unreachable hosts. Listing one confirms that etcd will never start there with its old data
  bump:
    type: integer
    default: 1000000000
    min: 0
    description: Minimum revision bump. Applies only when restoring with a new cluster ID. Set to 0 to keep the revision
  approved: { type: boolean, default: false, repeatable: false, description: Approve the data loss in advance }
  keepLeases: { type: boolean, default: false, description: 'Restore leases as they are, so that old locks can return' }
  stable: { type: duration, default: 10s, description: How long the members must stay healthy }

checks:
  - id: decided
    call: etcd.decide-recovery
    with:
      way: survivor
      host: ${{ inputs.host }}
      identity: ${{ inputs.identity }}
      acknowledgeUnreachable: ${{ inputs.acknowledgeUnreachable }}
      bump: ${{ inputs.bump }}
      approved: ${{ inputs.approved }}
      keepLeases: ${{ inputs.keepLeases }}

steps:
  - id: recovered
    call: etcd.recover
    with: { decision: '${{ steps.decided }}', stable: '${{ inputs.stable }}' }

outputs:
  summary: ${{ steps.recovered.summary }}
  highlights: [lost, patroni, lostObjects, revivedObjects, unknownPods]
  warning: ${{ steps.recovered.result.warning }}
  survivor: ${{ steps.recovered.result.member }}
  host: ${{ steps.recovered.decision.restore.host }}
  identity: ${{ inputs.identity }}
  revisionOfSurvivor: ${{ steps.recovered.result.revision }}
  keys: ${{ steps.recovered.result.keys }}
  snapshot: ${{ steps.recovered.result.snapshot }}
  lost: ${{ steps.recovered.result.lost }}
  entriesLost: ${{ steps.recovered.result.lostCount }} # -1 if unknown. `lost` gives the reason.
  entriesDropped: ${{ steps.recovered.result.entriesDropped }}
  notSeen: ${{ steps.decided.survey.hosts.map(h, h.member != "" && h.data == "unknown", h.host) }}
  clusterIdBefore: ${{ steps.recovered.decision.restore.formerId }}
  clusterId: ${{ steps.recovered.after.clusterId }}
  revision: ${{ steps.recovered.after.revision }}
  hash: ${{ steps.recovered.after.hash }}
  agree: ${{ steps.recovered.after.agree }}
  members: ${{ steps.recovered.after.members.map(m, m.name + " on " + m.host) }}
  left: ${{ steps.recovered.plan.left }}
  endpointsBefore: ${{ steps.recovered.plan.endpointsBefore }}
  endpoints: ${{ steps.recovered.plan.endpoints }}
  patroni: ${{ steps.recovered.result.patroni }}
  lostObjects: ${{ steps.recovered.result.kubernetes.lostObjects }}
  revivedObjects: ${{ steps.recovered.result.kubernetes.revivedObjects }}
  unknownPods: ${{ steps.recovered.result.kubernetes.unknownPods }}
  notKnown: ${{ steps.recovered.result.kubernetes.notKnown }}
  todo: ${{ steps.recovered.result.todo }}
