# yaml-language-server: $schema=../../docs/runbook.schema.json
part: 1
name: etcd.still-lost
description: Takes a recovery back if the cluster has served while its question was open, because more would be lost.
inputs:
  cluster: { type: cluster }
  hosts: { type: list, description: As for recover.recheck }
  clusterId: { type: string, description: As for recover.recheck }
  knownIndex: { type: integer, description: As for recover.recheck }
steps:
  - id: meanwhile
    uses: recover.recheck
    with:
      hosts: ${{ inputs.hosts }}
      clusterId: ${{ inputs.clusterId }}
      knownIndex: ${{ inputs.knownIndex }}
  - name: the yes still holds
    onFailure: rollback
    assert:
      - that: steps.meanwhile.problems.size() == 0
        else: >-
          ${{ inputs.cluster }} has had a quorum since the question was asked, so more may be lost than it said:
          ${{ steps.meanwhile.problems.join(' ') }} No member was touched. Run etcd-inspect.
outputs: ${{ steps.meanwhile }}
