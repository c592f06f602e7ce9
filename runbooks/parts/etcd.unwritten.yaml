# yaml-language-server: $schema=../../docs/runbook.schema.json
part: 1
name: etcd.unwritten
internal: true
description: Fails if clients have written to the members that this run has restored.
inputs:
  cluster: { type: cluster }
  hosts: { type: list }
steps:
  - id: written
    uses: etcd.restore.writes
    with: { hosts: '${{ inputs.hosts }}' }
  - name: no client has written to the restored cluster
    assert:
      - that: steps.written.keys.size() == 0
        else: >-
          A rollback would lose the writes that the restored cluster has accepted (latest keys:
          ${{ steps.written.keys.join(', ') }}). Go on with the run, or abort it and run etcd-inspect.
