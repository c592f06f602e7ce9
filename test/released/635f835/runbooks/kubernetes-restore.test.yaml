# yaml-language-server: $schema=../docs/runbook-test.schema.json
inputs: { cluster: demo }

given:
  # Two of three control planes are gone, and the third has its data.
  recover.survey:
    lost: true
    why: ''
    summary: Two of three members do not run.
    recommend: snapshot
    because: The newest backup is newer than all data.
    mendFirst: ''
    clusterId: c1a5
    hosts:
      - { host: host-1, member: etcd-1, readable: true, clusterId: c1a5, data: there, reachable: true }
    survivor: { possible: true, loses: what was never written on host-1 }
    snapshot: { possible: true, loses: what was written after the snapshot }
    unknown: []
  kubernetes.inspect:
    hosts: [{ host: host-1, ready: true }]
    planes: [host-1]
    kubelets: [host-1]
    unreachable: []
    stopped: []
    obstacles: []
    apiServersReady: true
    complete: true
  kubernetes.pods: { pods: [], nodes: [node-1], unknown: [] }
  kubernetes.lost: { objects: [], more: 0, from: '', why: No host has data. }
  kubernetes.pods.unknown: { pods: [], nodes: [node-9], why: '' }

tests:
  - name: asks before it touches anything, and says what stops
    expect:
      end: waiting
      changes: []
      waits:
        [
          {
            at: consent,
            message: '/Way: snapshot.*control plane stops.* on host-1/',
            offers: [approve, reject],
          },
        ]

  - name: a rejection ends it
    decide: [{ reject: consent, by: ada, comment: host-2 comes back at nine }]
    expect: { end: failed, message: 'rejected by ada: host-2 comes back at nine', changes: [] }

  - name: is for a cluster that has lost its quorum
    given: { recover.survey: { lost: false, why: 'etcd-1 and etcd-2 answer.' } }
    expect: { end: failed, message: has not lost its quorum, changes: [] }

  - name: a host that cannot be reached must be confirmed
    given: { kubernetes.inspect: { unreachable: [host-2, host-3] } }
    expect: { end: failed, message: 'host-2, host-3 cannot be reached', changes: [] }

  - name: it needs a control plane in manifests
    given: { kubernetes.inspect: { planes: [] } }
    expect: { end: failed, message: after.kubeApiserver, changes: [] }

  - name: it refuses what it could not start again
    given: { kubernetes.inspect: { obstacles: [The kubelet on host-1 does not run.] } }
    expect: { end: failed, message: The kubelet on host-1 does not run. Nothing was changed., changes: [] }

  - name: another problem is mended first
    given: { recover.survey: { mendFirst: The disk of host-1 is full. } }
    expect: { end: failed, message: The disk of host-1 is full., changes: [] }

  - name: nothing is restored where members only have to be started
    given: { recover.survey: { recommend: start, because: Two members have their data. } }
    expect: { end: failed, message: '/Nothing has to be lost.*etcd-recover/', changes: [] }

  - name: it says so when nothing is left
    given: { recover.survey: { recommend: none, because: No data is left. } }
    expect: { end: failed, message: no usable data or backup was found, changes: [] }

  - name: a snapshot needs its host too
    inputs: { snapshotPath: /backup/etcd.db }
    expect: { end: failed, message: Set both snapshotHost and snapshotPath, changes: [] }

  - name: a snapshot that cannot be used is refused
    inputs: { way: snapshot }
    given: { recover.survey: { snapshot: { possible: false, loses: There is no sound backup. } } }
    expect: { end: failed, message: There is no sound backup., changes: [] }

  - name: a survivor without data is refused
    inputs: { way: survivor }
    given: { recover.survey: { hosts: [], survivor: { possible: false, loses: No host has data. } } }
    expect: { end: failed, message: No host has data., changes: [] }

  - name: a control plane that an earlier run has stopped is only started
    given:
      recover.survey: { lost: false, why: 'etcd-1 and etcd-2 answer.' }
      kubernetes.inspect: { stopped: [host-1] }
    expect:
      never: [kubernetes.stop, etcd.restore, service.stop]
      includes:
        - kubernetes.start: { host: host-1, components: [kube-apiserver] }
        - kubernetes.start: { host: host-1, components: [kube-controller-manager, kube-scheduler] }
        - kubernetes.kubelet.restart: { host: host-1 }
      waits: []
      outputs: { way: none, otherNodes: [node-9], notKnown: [No host has data.] }
