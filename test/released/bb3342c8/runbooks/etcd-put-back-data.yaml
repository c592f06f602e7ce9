# yaml-language-server: $schema=../docs/runbook.schema.json
runbook: 1
name: etcd-put-back-data
title: Put back the data that an interrupted restore has set aside
situation: A run was interrupted
description: |
  A restore sets the old data aside before it puts the restored data in place. If it is terminated in between, a second
  recovery finds no survivor. The run gives those directories their former names. It takes only what was set aside since
  the host was fenced, and nothing once restored data is in place anywhere. It starts nothing and leaves the fences up:
  go on with etcd-recover.
quorum: lost
inputs:
  cluster: { type: cluster, description: The cluster whose restore was interrupted }

checks:
  - id: before
    uses: etcd.survey
    with: { hash: false }
  - name: a restore has left data aside
    assert:
      - that: steps.before.setAside.size() > 0
        else: No data of ${{ inputs.cluster }} is to be put back. ${{ steps.before.advice[0] }}

steps:
  - id: back
    forEach: steps.before.setAside
    as: old
    steps:
      - uses: dir.restore
        with:
          host: ${{ old.host }}
          path: ${{ old.path }}

outputs:
  hosts: ${{ steps.before.setAside.map(s, s.host) }}
