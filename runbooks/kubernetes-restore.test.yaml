# yaml-language-server: $schema=../docs/runbook-test.schema.json
inputs: { cluster: demo }

given:
  # Two of three control planes are gone, and the third has its data.
  recover.survey:
    lost: true
    why: Two of three members do not run.
    diagnosis: { method: restore }
    clusterId: c1a5
    voters: 1
    hosts: [{ host: host-1, member: etcd-1, service: running, data: there, reachable: true, answers: true }]
    controlPlane: { planes: [host-1], kubelets: [host-1] }
    copies:
      - kind: survivor
        host: host-1
        standing: candidate
        evidence: read
        clusterId: c1a5
        memberId: a1
        revision: 90
        log: { term: 2, index: 150, commit: 150 }
        versus: { 'host-9:/backups/b1': related }
      - kind: backup
        host: host-9
        path: /backups/b1
        standing: candidate
        evidence: read
        clusterId: c1a5
        revision: 100
        takenAt: '2026-01-01T00:00:00Z'
        versus: { host-1: related }
  etcd.member.down: { ownWrites: '' }
  recover.plan:
    seats: [{ member: etcd-1, host: host-1, model: host-1, moved: false }]
    hosts: [host-1]
    newPrograms: []
    left: []
    initialCluster: one
    token: fresh
    at: { etcd-1: host-1 }
  survivor.try: { result: { kind: opened, memberId: a1, clusterId: c1a5, revision: 100, keys: 40, path: /tmp/copy.db } }
  snapshot.distribute: { paths: { host-1: /tmp/s1 }, sha256: aa11, hashed: true }
  snapshot.verify: { ok: true, own: true, revision: 100, totalKey: 40, storageVersion: 3.6.0 }
  etcd.keys.count: { keys: 40 }
  etcd.backup: { host: host-9, path: /backups/b2 }
  etcd.inspect: { members: [{}] }
  kubernetes.inspect: { hosts: [{ host: host-1, ready: true, runs: [kube-apiserver], waits: [] }] }
  kubernetes.pods: { pods: [], nodes: [node-1], unknown: [] }
  kubernetes.lost: { objects: [], more: 0, from: '', why: No host has data., revived: [], moreRevived: 0 }
  kubernetes.pods.unknown: { pods: [], nodes: [node-9], why: '' }
  changes.apply: { point: { path: '' }, refusesLogin: false }
  recover.recheck: { problems: [], withData: [] }

tests:
  - name: restores the snapshot beside the data before it asks
    expect: { end: waiting, changes: [snapshot.distribute, leases.replace, etcd.restore.stage], waits: [consent] }

  - name: the changes of the continuous backup are added first
    given:
      recover.survey:
        copies:
          - kind: backup
            host: host-9
            path: /backups/b1
            standing: candidate
            evidence: read
            clusterId: c1a5
            revision: 118
            takenAt: '2026-01-01T00:00:00Z'
            versus: {}
            point: { path: /backups/b1, clusterId: c1a5, revision: 118 }
      backup.point: { host: host-9, path: /backups/b1, changesPath: c, revision: 118, text: Whole until then. }
      changes.apply: { path: /tmp/later, keys: 40 }
    decide: [approve]
    expect:
      waits: [{ at: consent, message: Whole until then. }]
      includes: [changes.apply, snapshot.distribute: { path: /tmp/later }, etcd.restore.stage, kubernetes.stop]

  - name: can ask before it touches anything, and says what stops
    inputs: { prepare: false }
    expect:
      end: waiting
      changes: []
      waits: [{ at: consent, message: '/Way: snapshot.*plane stops on host-1/', offers: [approve, reject] }]

  - name: says which members there will be, where, and the margin
    inputs: { acknowledgeUnreachable: [host-2, host-3], prepare: false }
    given:
      recover.plan:
        seats: [{ member: host-1, host: host-1 }, { member: host-4, host: host-4, moved: true }]
        hosts: [host-1, host-4]
        left: [host-3]
    expect:
      end: waiting
      changes: []
      waits:
        - at: consent
          message: '/host-4 on host-4. The margin is 0.*left for host-3.*No API server runs on host-4.*deleted after.*reappear/'

  - name: a named snapshot that is damaged is refused before the control plane stops
    inputs: { snapshotHost: host-1, snapshotPath: /backup/etcd.db }
    given:
      recover.survey: { named: { kind: backup, host: host-1, path: /backup/etcd.db, evidence: claimed } }
      snapshot.verify: { ok: false, why: It is incomplete. }
    expect: { end: rolledBack, message: It is incomplete., never: [kubernetes.stop], waits: [] }

  - name: a rejection ends it
    decide: [{ reject: consent, by: ada, comment: host-2 comes back at nine }]
    expect:
      end: rolledBack
      message: 'rejected by ada: host-2 comes back at nine'
      changes:
        [snapshot.distribute, leases.replace, etcd.restore.stage, snapshot.discard, snapshot.discard, snapshot.discard]

  - name: is for a cluster that has lost its quorum
    given: { recover.survey: { lost: false, why: etcd-1 leads. } }
    expect: { end: failed, message: has not lost its quorum, changes: [] }

  - name: a control plane host that cannot be reached does not block the restore, and the question says so
    given: { recover.survey: { controlPlane: { planes: [host-1], unreachable: [api-1] } } }
    decide: [approve]
    expect: { waits: [{ at: consent, message: api-1 cannot be reached. }], includes: [etcd.restore, kubernetes.start] }

  - name: it needs a control plane in manifests
    given: { recover.survey: { controlPlane: { planes: [] } } }
    expect: { end: failed, message: after.kubeApiserver, changes: [] }

  - name: it refuses what it could not start again
    given: { recover.survey: { controlPlane: { obstacles: [The kubelet on host-1 does not run.] } } }
    expect: { end: failed, message: The kubelet on host-1 does not run. Nothing was changed., changes: [] }

  - name: nothing is restored where members only have to be started
    given: { recover.survey: { diagnosis: { method: start }, startable: [host-1] } }
    expect: { end: failed, message: '/Nothing has to be lost.*etcd-recover/', changes: [] }

  - name: a control plane that an earlier run has stopped is only started
    given:
      recover.survey: { lost: false, controlPlane: { planes: [host-1], kubelets: [host-1], stopped: [host-1] } }
    expect:
      never: [kubernetes.stop, etcd.restore, service.stop]
      includes:
        - kubernetes.start: { host: host-1, components: [kube-apiserver] }
        - kubernetes.start: { host: host-1, components: [kube-controller-manager, kube-scheduler] }
        - kubernetes.kubelet.restart: { host: host-1 }
      waits: []
      outputs: { way: none, otherNodes: [node-9], notKnown: [No host has data.] }

  - name: nodes that could not be listed are not none
    given:
      recover.survey: { lost: false, controlPlane: { planes: [host-1], kubelets: [host-1], stopped: [host-1] } }
      kubernetes.pods.unknown: { nodes: [], why: The API server said 403. }
    expect:
      outputs: { otherNodes: [(unknown)], notKnown: [No host has data., The API server said 403.] }

  - name: controllers stop first and start last, around the restore of the snapshot
    decide: [approve]
    expect:
      includes:
        - kubernetes.stop: { host: host-1, components: [kube-controller-manager, kube-scheduler] }
        - kubernetes.stop: { host: host-1, components: [kube-apiserver] }
        - etcd.restore
        - kubernetes.pods
        - kubernetes.start: { host: host-1, components: [kube-apiserver] }
        - kubernetes.inspect
        - kubernetes.start: { host: host-1, components: [kube-controller-manager, kube-scheduler] }
        - kubernetes.kubelet.restart: { host: host-1 }
        - kubernetes.inspect
        - kubernetes.lost: { revision: 100 }
      notices: ['finished: done']
      outputs: { way: snapshot, restoredRevision: 100, apiServers: [host-1] }

  - name: a survivor's data is staged before the question, while the control plane still runs
    inputs: { way: survivor }
    expect: { end: waiting, includes: [survivor.try, etcd.restore.stage], never: [kubernetes.stop, dir.setAside] }

  - name: after a restore from the survivor it says that more may be lost on a host that is off
    inputs: { way: survivor, acknowledgeUnreachable: [host-2] }
    given: { recover.survey: { controlPlane: { planes: [host-1], unreachable: [host-2] } } }
    decide: [approve]
    expect:
      includes: [survivor.try, etcd.restore, kubernetes.pods.unknown: { host: host-1, lost: [host-2] }]
      outputs:
        lostRevisions: 0
        notKnown: [No host has data., 'More may have been lost: the data on host-2 could not be read.']

  - name: a rollback starts the API servers, then the controllers
    given: { etcd.restore: { fails: The disk is full. } }
    decide: [approve, rollback]
    expect:
      end: rolledBack
      includes:
        - dir.restore
        - kubernetes.start: { components: [kube-apiserver] }
        - kubernetes.start: { components: [kube-controller-manager, kube-scheduler] }
      notices: ['finished: rolledBack']

  - name: no controller starts before the API servers are ready
    given: { kubernetes.inspect: { hosts: [{ host: host-1, ready: false, runs: [kube-apiserver], waits: [] }] } }
    decide: [approve]
    expect:
      end: waiting
      message: not every API server is confirmed ready
      never: [kubernetes.start: { components: [kube-controller-manager, kube-scheduler] }]

  - name: a control plane that stays incomplete waits for a person
    given: { complete: { hosts: [{ host: host-1, ready: true, runs: [], waits: [kube-scheduler] }] } }
    decide: [approve]
    expect: { end: waiting, message: not all control plane components are confirmed to be running }
