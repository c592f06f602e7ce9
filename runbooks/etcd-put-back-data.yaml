# yaml-language-server: $schema=../docs/runbook.schema.json
runbook: 1
name: etcd-put-back-data
title: Restore the data that an interrupted restore moved aside
situation: A run was interrupted
listed: diagnosis
description: |
  A restore moves the old data aside before it activates the restored data. If it is terminated between those steps, a
  second recovery finds no survivor. This run moves the old directories back to their original paths. It only considers
  data that was moved aside after the host was fenced, and does nothing if restored data is already in place on any
  host. It does not start etcd or unfence the hosts, so run etcd-recover next.
quorum: lost
inputs:
  cluster: { type: cluster, description: The cluster whose restore was interrupted }

checks:
  - id: before
    uses: etcd.survey
    with: { hash: false }
  - name: a restore moved data aside
    assert:
      - that: steps.before.setAside.size() > 0
        else: ${{ inputs.cluster }} has no data to move back. ${{ steps.before.advice[0] }}

steps:
  - id: back
    name: for each host
    forEach: steps.before.setAside
    as: old
    steps:
      - uses: dir.restore
        with:
          host: ${{ old.host }}
          path: ${{ old.path }}

outputs:
  summary: >-
    The data that the restore had moved aside is back in place on ${{ steps.before.setAside.map(s, s.host).join(", ")
    }}.
  hosts: ${{ steps.before.setAside.map(s, s.host) }}
