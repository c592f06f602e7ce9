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
  time: { type: string, default: '', description: 'A time with its zone, such as 2027-03-01T02:00:30Z, or 10m for ago' }
  revision: { type: integer, default: 0, min: 0, description: 'A revision, instead of a time' }
  acknowledgeUnreachable:
    type: list
    default: []
    description: Hosts that cannot be reached. Naming one confirms that etcd never starts there again with its old data
  stable: { type: duration, default: 10s, description: How long the restored cluster must stay healthy }
with:
  host: ${{ steps.plan.hosts.filter(h, !(h in steps.plan.newPrograms))[0] }}

checks:
  - name: there is a time or a revision
    assert:
      - that: (inputs.time == "") != (inputs.revision == 0)
        else: Set either time or revision.
  - parallel:
      - id: quorum
        uses: etcd.quorum.check
      - id: before
        uses: etcd.inspect
        with: { tolerate: [NOSPACE] }
        allowProblems: true
      - id: plane
        uses: kubernetes.inspect
        allowProblems: true
      - id: plan
        uses: recover.plan
        with:
          acknowledgeUnreachable: ${{ inputs.acknowledgeUnreachable }}
  - name: the cluster can be stopped
    assert:
      - that: steps.quorum.lost || steps.before.problems.size() == 0
        else: >-
          ${{ inputs.cluster }} may have its quorum, and is not healthy: ${{ steps.before.problems.join(' ') }} Run
          etcd-inspect, and follow its advice first.
      - that: steps.plan.seats.size() > 0
        else: No host of ${{ inputs.cluster }} can be reached.
      - that: steps.plane.planes.size() == 0 || steps.plane.obstacles.size() == 0
        else: ${{ steps.plane.obstacles.join(' ') }} Nothing was changed.

steps:
  - phase: Make a snapshot of that state
    onFailure: rollback
  - id: made
    call: etcd.prepare-snapshot
    with:
      time: ${{ inputs.time }}
      revision: ${{ inputs.revision }}
  - id: fits
    name: every member can be restored from it
    uses: recover.plan
    with:
      acknowledgeUnreachable: ${{ inputs.acknowledgeUnreachable }}
      snapshotHost: ${{ steps.made.host }}
      snapshotPath: ${{ steps.made.path }}
  - id: ahead
    call: etcd.stage-restore
    with:
      snapshotHost: ${{ steps.made.host }}
      snapshotPath: ${{ steps.made.path }}
      hosts: ${{ steps.fits.hosts }}
      newPrograms: ${{ steps.fits.newPrograms }}
      at: ${{ steps.fits.at }}
      initialCluster: ${{ steps.fits.initialCluster }}
      known: ${{ steps.before.revision }}

  - phase: Say what will be undone
    onFailure: rollback
  - set:
      undone: every later write. They cannot be counted, because no member serves this cluster ID.
      backup: ''
  - id: counted
    if: '!steps.quorum.lost && steps.before.clusterId == steps.made.point.clusterId'
    steps:
      - id: since
        uses: keys.since
        with:
          revision: ${{ steps.made.point.revision }}
      - set:
          undone: >-
            ${{ steps.since.revision - steps.made.point.revision }} revisions so far, and all until the stop.
            ${{ steps.since.created }} keys were created since and will go, ${{ steps.since.changed }} get their former
            value, and ${{ steps.made.keys < 0 ? "all" : string([steps.made.keys - steps.since.older, 0].max()) }} that
            were deleted come back.${{ steps.since.names.size() == 0 ? "" :
            " Written since: " + steps.since.names.join(", ") + "." }}
  - id: consent
    name: undo all writes after revision ${{ steps.made.point.revision }}
    always:
      - if: outcome in ["aborted", "cancelled"]
        uses: snapshot.discard
        with:
          hosts: ${{ steps.fits.hosts }}
    approve:
      covers:
        harm: data-loss
        source: ${{ steps.made.host }}:${{ steps.made.path }}
        revision: ${{ steps.ahead.revision }}
      message: >
        **${{ inputs.cluster }} will go back to this state:** ${{ steps.made.point.text }}


        **This will be undone:** ${{ vars.undone }}
        Users, roles and passwords, if etcd has any, become those of the snapshot of ${{ steps.made.point.takenAt }}.
        ${{ !steps.made.refusesLogin ? "" : "THAT SNAPSHOT REFUSES THE PASSWORD IN THE INVENTORY. Approve only if you " +
        "have the password of that time, and put it there when the members start." }}


        ${{ steps.quorum.lost ? "The quorum is lost, so there is no backup of the present." :
        "A backup of the present is taken first. Then all members stop, and serve nobody until they are restored." }}
        Their data is set aside. The members will be ${{ steps.fits.outlook }}
        ${{ steps.plane.planes.size() == 0 ? "Restart all clients that watch the cluster afterwards." :
        "The control plane of Kubernetes stops on " + steps.plane.planes.join(", ") + " meanwhile." }}


        Hosts that you confirm are off:
        ${{ inputs.acknowledgeUnreachable.size() == 0 ? 'none' : inputs.acknowledgeUnreachable.join(', ') }}.

  - phase: Take a backup of the present, and stop the cluster
  - id: present
    if: '!steps.quorum.lost'
    steps:
      - id: stopped
        call: etcd-stop-cluster
        with: { approved: true }
      - set:
          backup: ${{ steps.stopped.backupHost }}:${{ steps.stopped.backup }}

  - phase: Restore it
  - id: etcd
    if: steps.plane.planes.size() == 0
    call: etcd-restore-snapshot
    with:
      snapshotHost: ${{ steps.made.host }}
      snapshotPath: ${{ steps.made.path }}
      acknowledgeUnreachable: ${{ inputs.acknowledgeUnreachable }}
      approved: true
      stable: ${{ inputs.stable }}
  - id: kubernetes
    if: steps.plane.planes.size() > 0
    call: kubernetes-restore
    with:
      way: snapshot
      snapshotHost: ${{ steps.made.host }}
      snapshotPath: ${{ steps.made.path }}
      acknowledgeUnreachable: ${{ inputs.acknowledgeUnreachable }}
      approved: true
      stable: ${{ inputs.stable }}
  - id: after
    uses: etcd.inspect
    with: { hash: false }

outputs:
  state: ${{ steps.made.point.text }}
  restoredRevision: ${{ steps.made.point.revision }}
  wholeUntil: ${{ steps.made.point.wholeUntil }}
  undone: ${{ vars.undone }}
  backupOfThePresent: ${{ vars.backup }}
  clusterId: ${{ steps.after.clusterId }}
