# yaml-language-server: $schema=../../docs/runbook.schema.json
part: 1
name: etcd.quorum-lost
description: Checks that the quorum is certainly lost. Its outputs are those of recover.survey.
inputs:
  cluster: { type: cluster }
  verify: { type: integer, default: 1, description: How many sound backups to look for }
checks:
  - id: survey
    uses: recover.survey
    with:
      verify: ${{ inputs.verify }}
      compare: false
  - name: the quorum is lost
    assert:
      - that: steps.survey.lost || steps.survey.verdict == "no"
        else: >-
          It is unknown whether ${{ inputs.cluster }} has lost its quorum: ${{ steps.survey.why }} Nothing was changed.
      - that: steps.survey.lost
        else: '${{ inputs.cluster }} has not lost its quorum: ${{ steps.survey.why }} ${{ steps.survey.instead }}'
outputs: ${{ steps.survey }}
