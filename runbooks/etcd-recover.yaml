# yaml-language-server: $schema=../docs/runbook.schema.json
runbook: 1
name: etcd-recover
title: Recover a cluster from any outage
situation: The cluster has lost quorum
listed: first
description: |
  Use this when the cluster has lost quorum, serves the wrong data or has split. The run examines every copy of the data
  and proposes the least that works: it starts what is stopped, finishes or undoes an interrupted restore, rebuilds the
  cluster from a member's data, or restores a backup. It shows what would be lost and asks for approval. A cluster that
  is serving is backed up and stopped only after that, and needs the permission for etcd-restore-over. If the copies have
  diverged, the run lists them for you to choose. A restore also handles Patroni and a Kubernetes control plane.
quorum: lost
inputs:
  cluster: { type: cluster, description: The cluster to recover }
  way: { type: enum, values: [recommended, start, survivor, snapshot], default: recommended, description: The method }
  host: { type: string, pick: host, default: '', description: 'The host whose data to use. Default: the best copy' }
  directory: { type: string, default: '', description: A data directory on that host that was moved aside }
  snapshotHost: { type: string, default: '', description: 'The host of a snapshot to restore, @BUCKET or @worker' }
  snapshotPath: { type: string, default: '', description: Path of the snapshot on that host }
  acknowledgeUnreachable:
    type: list
    repeatable: false
    pick: host
    default: []
    description: Unreachable hosts. Listing one confirms that etcd will never start there with its old data
  prepare: { type: boolean, default: true, description: Stop any survivor and stage the data before approval }
  keepLeases: { type: boolean, default: false, description: 'Restore leases as they are, so that old locks can return' }
  stable: { type: duration, default: 10s, description: How long the recovered members must stay healthy }

checks:
  - id: decided
    call: etcd.decide-recovery
    with:
      accepts: any
      way: ${{ inputs.way }}
      host: ${{ inputs.host }}
      directory: ${{ inputs.directory }}
      snapshotHost: ${{ inputs.snapshotHost }}
      snapshotPath: ${{ inputs.snapshotPath }}
      acknowledgeUnreachable: ${{ inputs.acknowledgeUnreachable }}
      prepare: ${{ inputs.prepare }}
      keepLeases: ${{ inputs.keepLeases }}

steps:
  - id: recovered
    call: etcd.recover
    with: { decision: '${{ steps.decided }}', stable: '${{ inputs.stable }}' }
    always:
      - name: report the outcome
        notify:
          message: >-
            Recovery of ${{ inputs.cluster }} (method: ${{ steps.decided.result.way }}) finished: ${{ outcome }}.${{
            outcome in ["aborted", "cancelled"] ? " To go on from here, run etcd-recover again." : "" }}

outputs:
  summary: ${{ steps.recovered.summary }}
  highlights: [lost, patroni, lostObjects, revivedObjects, unknownPods]
  warning: ${{ steps.recovered.result.warning }}
  way: ${{ steps.recovered.result.way }}
  source: ${{ steps.recovered.result.source }}
  because: ${{ steps.recovered.decision.because }}
  lost: ${{ steps.recovered.result.lost }}
  knownRevision: ${{ steps.recovered.result.knownRevision }}
  clusterIdBefore: ${{ steps.recovered.decision.restore.formerId }}
  clusterId: ${{ steps.recovered.after.clusterId }}
  revision: ${{ steps.recovered.after.revision }}
  margin: ${{ steps.recovered.after.margin }}
  problems: ${{ steps.recovered.after.problems }}
  endpointsBefore: ${{ steps.recovered.plan.endpointsBefore }}
  endpoints: ${{ steps.recovered.plan.endpoints }}
  patroni: ${{ steps.recovered.result.patroni }}
  lostObjects: ${{ steps.recovered.result.kubernetes.lostObjects }}
  revivedObjects: ${{ steps.recovered.result.kubernetes.revivedObjects }}
  unknownPods: ${{ steps.recovered.result.kubernetes.unknownPods }}
  notKnown: ${{ steps.recovered.result.kubernetes.notKnown }}
  todo: ${{ steps.recovered.result.todo }}
