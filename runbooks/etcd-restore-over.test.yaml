# yaml-language-server: $schema=../docs/runbook-test.schema.json
inputs: { cluster: demo, stable: 0s }

given:
  recover.survey:
    lost: false
    why: etcd-1 is the leader.
    clusterId: b0b0
    recommend: snapshot
    snapshot: { possible: true, host: host-9, path: /b1, revision: 100 }
    conflicts: [{ host: host-1, path: '', text: the data on host-1 }, { host: host-9, path: /b1, text: the backup }]
    hosts: [{ host: host-1, member: etcd-1, reachable: true, answers: true, service: running, data: there }]
  etcd.survey:
    summary: demo has lost writes
    advice: [Restore it.]
    hosts: [{ host: host-1, member: etcd-1, reachable: true, service: running }]
  service.stopServing: { backups: ['host-1:/wrong'] }
  etcd.inspect: { clusterId: c1a5, revision: 1000000100, members: [{}] }
  kubernetes.inspect: { planes: [], obstacles: [] }
  recover.plan:
    seats: [{ member: etcd-1, host: host-1, model: host-1 }]
    hosts: [host-1]
    token: fresh
    at: { etcd-1: host-1 }
    initialCluster: all
  snapshot.distribute:
    { paths: { host-1: /tmp/s1 }, sha256: aa11, backups: [{ sha256: aa11, revision: 100, keys: 40 }], hashed: true }
  snapshot.verify: { ok: true, revision: 100, storageVersion: 3.6.0 }
  etcd.backup: { host: host-9, path: /backups/now }
  etcd.keys.count: { keys: 40 }
  timeline.begin: { beganAt: '' }
  recover.recheck: { problems: [] }

tests:
  - name: one question names the data that is given up, and the cluster is backed up and stopped first
    decide: [approve]
    expect:
      waits: [{ at: consent, message: any writes that exist only in the data on host-1. }]
      includes: [service.stopServing, service.disable, dir.setAside, etcd.restore]
      outputs: { source: 'host-9:/b1', replacedBackups: ['host-1:/wrong'] }

  - name: a rejection changes nothing
    decide: [reject]
    expect: { end: failed, changes: [] }

  - name: a healthy cluster is not restored by default
    given: { recover.survey: { recommend: none } }
    expect: { end: failed, message: No usable copy, changes: [] }

  - name: a cluster without quorum is left to etcd-recover
    given: { recover.survey: { lost: true } }
    expect: { end: failed, message: not known to be serving, changes: [] }

  - name: a disk is mounted first
    given: { recover.survey: { unmounted: [host-1] } }
    expect: { end: failed, message: not mounted on host-1, changes: [] }

  - name: a member that cannot be stopped is not restored over
    given: { recover.survey: { hosts: [{ host: host-1, reachable: false, answers: true }] } }
    expect: { end: failed, message: SSH cannot reach it, changes: [] }

  - name: a running member that turns out to be older than the backup is not used
    given:
      recover.survey:
        recommend: survivor
        survivor: { possible: true, host: host-1, revision: 0 }
        byHost: { host-1: { member: etcd-1, memberId: a1, revision: 1, readable: true } }
      survivor.try: { memberId: a1, revision: 1, path: /tmp/copy.db }
    decide: [approve]
    expect: { end: waiting, message: The newest valid backup is at revision 100, never: [dir.setAside] }

  - name: there is one source
    inputs: { host: host-1, way: snapshot }
    expect: { end: failed, message: not both, changes: [] }

  - name: the control plane of Kubernetes stops meanwhile
    given:
      kubernetes.inspect:
        planes: [host-1]
        kubelets: [host-1]
        hosts: [{ host: host-1, ready: true }]
        unreachable: []
        apiServersReady: true
        complete: true
      kubernetes.pods: { pods: [], nodes: [] }
    decide: [approve]
    expect: { includes: [service.stopServing, kubernetes.stop, etcd.restore, kubernetes.start] }

  - name: so every host of it must be reached or confirmed
    given: { kubernetes.inspect: { planes: [host-1], unreachable: [host-2] } }
    expect: { end: failed, message: The control plane on host-2 cannot be stopped, changes: [] }

  - name: and it must be able to start again
    given: { kubernetes.inspect: { planes: [host-1], obstacles: [A certificate has expired.] } }
    expect: { end: failed, message: A certificate has expired, changes: [] }
