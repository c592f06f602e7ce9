# yaml-language-server: $schema=../../docs/runbook.schema.json
part: 1
name: etcd.quorum-lost
internal: true
description: Confirms that quorum is lost. Returns the outputs of recover.survey.
inputs:
  cluster: { type: cluster }
  verify: { type: integer, default: 1, description: How many valid backups to look for }
  defer: { type: enum, values: [nothing, backups, all], default: nothing, description: As in recover.survey }
checks:
  - id: survey
    uses: recover.survey
    with:
      verify: ${{ inputs.verify }}
      defer: ${{ inputs.defer }}
      compare: false
  - name: quorum is lost
    assert:
      - that: steps.survey.lost || steps.survey.verdict == "no"
        else: >-
          Cannot determine whether ${{ inputs.cluster }} has lost quorum: ${{ steps.survey.why }}
      - that: steps.survey.lost
        else: '${{ inputs.cluster }} has not lost its quorum: ${{ steps.survey.why }} ${{ steps.survey.instead }}'
outputs: ${{ steps.survey }}
