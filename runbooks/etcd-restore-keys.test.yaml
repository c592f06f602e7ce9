# yaml-language-server: $schema=../docs/runbook-test.schema.json
inputs: { cluster: demo, prefix: config/, time: 10m }

given:
  etcd.inspect: { members: [{ isLeader: true }, {}, {}] }
  keys.locate:
    inHistory: true
    point: { revision: 90, text: The history., ownership: own }
    workHost: ''
    deletion: { brief: '', text: '', stayingText: '', stayingBrief: '', doubt: '', doubtBrief: '', overwrite: '' }
  snapshot.distribute: { paths: { host-2: /tmp/s } }
  keys.stage:
    path: /keys/run.json
    patroni: { count: 0, names: [] }
    missing: { count: 2, names: ['"config/a"', '"config/b"'] }
    overwritten: { count: 0, names: [] }
    kept: { count: 1, names: ['"config/c"'] }
    leased: { count: 0, names: [] }
    same: 4
    objects: 2
  keys.put: { done: 2, passedNames: [] }
  kubernetes.inspect:
    hosts: [{ host: host-1, reachable: true, kubelet: true, runs: [kube-controller-manager], waits: [], unmanaged: [] }]

tests:
  - name: keys come from the history, after a question that names them
    decide: [approve]
    expect:
      waits: [{ at: consent, message: '/2 missing keys.*config.a.*1 have a different value and are skipped/' }]
      changes: [keys.stage: { host: host-2, snapshot: '', overwrite: false }, keys.put: { path: /keys/run.json }]
      outputs:
        undo: quorate run etcd-undo-keys --cluster demo --input host=host-2 --input path=/keys/run.json

  - name: the question names the burst, and others whose keys stay missing
    inputs: { time: '' }
    given:
      {
        keys.locate:
          {
            deletion:
              {
                text: 2 keys were deleted.,
                brief: '',
                stayingText: 9 keys will stay missing.,
                stayingBrief: '',
                doubt: '',
                doubtBrief: '',
                overwrite: '',
              },
          },
      }
    decide: [approve]
    expect:
      waits: [{ at: consent, message: '/2 keys were deleted.*WARNING: 9 keys will stay missing/' }]
      outputs: { stillMissing: 9 keys will stay missing. }

  - name: or from a backup, whose copy is removed before the question
    given:
      {
        keys.locate:
          { inHistory: false, point: { host: '@offsite', path: b1.db, revision: 90, text: A backup., ownership: own } },
      }
    decide: [approve]
    expect:
      changes:
        - snapshot.distribute: { host: '@offsite', path: b1.db, to: [host-2] }
        - keys.stage: { snapshot: /tmp/s }
        - snapshot.discard
        - keys.put

  - name: a no removes the file with the values
    decide: [reject]
    expect: { end: rolledBack, changes: [keys.stage, keys.discard] }

  - name: without a key to write, nobody is asked
    given: { keys.stage: { path: '' } }
    expect: { end: failed, message: There are no keys to restore, waits: [] }

  - name: a write that has ended halfway can be rolled back
    given: { keys.put: { unknown: no answer } }
    decide: [approve, rollback]
    expect: { end: rolledBack, changes: [keys.stage, keys.put, keys.undo, keys.discard] }

  - name: a time that no backup has changes nothing
    given: { keys.locate: { refused: demo has no sound backup. } }
    expect: { end: failed, changes: [] }

  - name: the controller managers are stopped while a namespace is written
    inputs: { prefix: '', namespace: shop }
    decide: [approve]
    expect:
      waits: [{ at: consent, message: kube-controller-manager will be stopped on host-1 }]
      changes: [keys.stage, kubernetes.stop: { host: host-1 }, keys.put, kubernetes.start: { host: host-1 }]

  - name: and are started again by a rollback
    inputs: { prefix: '', namespace: shop }
    given: { keys.put: { unknown: no answer } }
    decide: [approve, rollback]
    expect: { end: rolledBack, includes: [kubernetes.stop, keys.undo, kubernetes.start] }

  - name: the question warns of one that cannot be stopped
    inputs: { prefix: /registry/configmaps/ }
    given: { kubernetes.inspect: { hosts: [{ host: host-1, reachable: false, kubelet: false }] } }
    decide: [approve]
    expect:
      waits: [{ at: consent, message: cannot stop kube-controller-manager on host-1 }]
      never: [kubernetes.stop]

  - name: a prefix that includes Kubernetes objects stops them too
    inputs: { prefix: / }
    decide: [approve]
    expect: { includes: [kubernetes.stop, keys.put, kubernetes.start] }

  - name: but not if no object is restored
    inputs: { prefix: '', everything: true }
    given: { keys.stage: { objects: 0 } }
    decide: [approve]
    expect: { never: [kubernetes.stop] }
