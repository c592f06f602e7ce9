# yaml-language-server: $schema=../docs/runbook-test.schema.json
inputs: { cluster: demo }

given:
  etcd.leftovers.list:
    removable: ['host-1:/old']
    summary: '1 leftover with 2 GiB (data)'
    lines: []
    more: 0
    unknown: []
  etcd.leftovers.remove: { removed: ['host-1:/old'], freedBytes: 7, skipped: [] }

tests:
  - name: what was listed is removed after an approval
    decide: [approve: consent]
    expect:
      changes:
        - etcd.leftovers.remove: { paths: ['host-1:/old'], olderThanMs: 604800000 }
      outputs: { removed: 1, freedBytes: 7 }

  - name: a rejection removes nothing
    decide: [reject: consent]
    expect: { end: failed, changes: [] }

  - name: the list alone asks nobody
    inputs: { remove: false }
    expect: { end: done, changes: [], outputs: { removed: 0 } }

  - name: nobody is asked if nothing can be removed
    given:
      etcd.leftovers.list: { removable: [], lines: [], more: 0, unknown: [] }
    expect: { end: done, changes: [] }

  - name: without an approval, backups stay
    inputs: { ask: false }
    expect:
      changes:
        - etcd.leftovers.remove: { backups: false }

  - name: without an approval, backups go if they are named
    inputs: { ask: false, kinds: [backup] }
    expect:
      changes:
        - etcd.leftovers.remove: { backups: true }
