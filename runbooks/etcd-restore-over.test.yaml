# yaml-language-server: $schema=../docs/runbook-test.schema.json
inputs: { cluster: demo, stable: 0s }

given:
  recover.survey:
    lost: false
    why: etcd-1 is the leader.
    diagnosis: { method: restore, text: demo has lost writes. }
    hasLostWrites: true
    clusterId: b0b0
    hosts: [{ host: host-1, member: etcd-1, reachable: true, answers: true, service: running, data: there }]
    copies:
      - { kind: survivor, host: host-1, standing: served, clusterId: b0b0 }
      - kind: backup
        host: host-9
        path: /b1
        standing: candidate
        evidence: read
        clusterId: c1a5
        revision: 100
        takenAt: '2026-01-01T00:00:00Z'
        versus: {}
  etcd.survey:
    summary: demo has lost writes
    advice: [Restore it.]
    hosts: [{ host: host-1, member: etcd-1, reachable: true, service: running, leftOut: false }]
    history: { copies: [] }
  service.stopServing: { backups: ['host-1:/wrong'] }
  etcd.inspect: { clusterId: d0d0, revision: 1000000100, members: [{}] }
  recover.plan:
    seats: [{ member: etcd-1, host: host-1, model: host-1 }]
    hosts: [host-1]
    token: fresh
    at: { etcd-1: host-1 }
    initialCluster: all
  snapshot.distribute:
    { paths: { host-1: /tmp/s1 }, sha256: aa11, backups: [{ sha256: aa11, revision: 100, keys: 40 }], hashed: true }
  snapshot.verify: { ok: true, own: true, revision: 100, storageVersion: 3.6.0 }
  etcd.backup: { host: host-9, path: /backups/now }
  etcd.keys.count: { keys: 40 }
  timeline.begin: { beganAt: '' }
  recover.recheck: { problems: [], withData: [] }

tests:
  - name: one question names the data that is given up, and the cluster is backed up and stopped first
    decide: [approve]
    expect:
      waits: [{ at: consent, message: any writes that exist only in the data on host-1. }]
      includes: [service.stopServing, service.disable, dir.setAside, etcd.restore]
      outputs: { source: 'host-9:/b1', replacedBackups: ['host-1:/wrong'] }

  - name: a rejection stops nothing, and removes what was staged
    decide: [reject]
    expect: { end: rolledBack, includes: [snapshot.discard], never: [service.stopServing, service.stop] }

  - name: a healthy cluster is not restored by default
    given: { recover.survey: { copies: [], diagnosis: { method: none } } }
    expect: { end: failed, message: No usable copy, changes: [] }

  - name: a cluster without quorum is left to etcd-recover
    given: { recover.survey: { lost: true } }
    expect: { end: failed, message: not known to be serving, changes: [] }

  - name: a member's data is only read after the approval, and is not used if a backup turns out to be newer
    given:
      recover.survey:
        copies:
          - kind: survivor
            host: host-1
            standing: candidate
            evidence: claimed
            memberId: a1
            versus: { 'host-9:/b1': related }
          - { kind: backup, host: host-9, path: /b1, standing: candidate, revision: 100, takenAt: noon }
      left: { lost: true }
      survivor.try: { result: { kind: opened, memberId: a1, revision: 1, path: /tmp/copy.db } }
    decide: [approve]
    expect:
      end: waiting
      message: The newest valid backup is at revision 100
      includes: [service.stopServing, survivor.try]
      never: [dir.setAside]

  - name: nothing changes before the approval if the source is a member's data
    given: { recover.survey: { copies: [{ kind: survivor, host: host-1, standing: candidate }] } }
    expect: { end: waiting, waits: [consent], changes: [] }

  - name: the control plane of Kubernetes stops meanwhile
    given:
      recover.survey: { controlPlane: { planes: [host-1], kubelets: [host-1] } }
      kubernetes.inspect: { hosts: [{ host: host-1, ready: true, runs: [kube-apiserver], waits: [] }] }
      kubernetes.pods: { pods: [], nodes: [], unknown: [] }
      kubernetes.lost: { objects: [], more: 0, from: '', why: '', revived: [], moreRevived: 0 }
      kubernetes.pods.unknown: { pods: [], nodes: [], why: '' }
    decide: [approve]
    expect: { includes: [service.stopServing, kubernetes.stop, etcd.restore, kubernetes.start] }
