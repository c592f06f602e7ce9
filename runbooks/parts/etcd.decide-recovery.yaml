# yaml-language-server: $schema=../../docs/runbook.schema.json
part: 1
name: etcd.decide-recovery
internal: true
description: Finds the copies of the data, decides how to recover and checks the hosts. Returns the decision.
inputs: # See recover.decide.
  cluster: { type: cluster }
  accepts: { type: enum, values: [down, serving, kubernetes, any], default: down }
  way: { type: enum, values: [recommended, start, survivor, snapshot], default: recommended }
  host: { type: string, default: '' }
  directory: { type: string, default: '' }
  snapshotHost: { type: string, default: '' }
  snapshotPath: { type: string, default: '' }
  point: { type: output, of: backup.point, required: false }
  since: { type: output, of: keys.since, required: false }
  acknowledgeUnreachable: { type: list }
  keepLeases: { type: boolean }
  approved: { type: boolean, default: false }
  prepare: { type: boolean, default: true }
  identity: { type: enum, values: [new, same], default: new }
  bump: { type: integer, default: 1000000000 }
  keys: { type: integer, default: -1 }
  otherNames: { type: enum, values: [ask, refuse, accept], default: ask }
checks:
  - id: survey
    uses: recover.survey
    with:
      verify: '${{ inputs.point != null || inputs.snapshotPath != "" ? 0 : 1 }}'
      defer: >- # Large files are read while the question is open.
        ${{ inputs.approved || !inputs.prepare || inputs.accepts == "serving" || inputs.point != null ? "nothing" :
        inputs.way == "snapshot" || inputs.snapshotPath != "" ? "all" : "backups" }}
      compare: false
      host: '${{ inputs.snapshotPath == "" ? inputs.host : inputs.snapshotHost }}'
      path: '${{ inputs.snapshotHost == "" ? "" : inputs.snapshotPath }}'
      directory: '${{ inputs.host == "" ? "" : inputs.directory }}'
  - name: report the loss of quorum
    if: steps.survey.lost && inputs.accepts == "any"
    notify:
      message: ${{ inputs.cluster }} has lost quorum and is not accepting writes. ${{ steps.survey.diagnosis.text }}
  - id: choice
    uses: recover.decide
    with:
      survey: ${{ steps.survey }}
      accepts: ${{ inputs.accepts }}
      way: ${{ inputs.way }}
      host: ${{ inputs.host }}
      directory: ${{ inputs.directory }}
      snapshotHost: ${{ inputs.snapshotHost }}
      snapshotPath: ${{ inputs.snapshotPath }}
      point: ${{ inputs.point }}
      since: ${{ inputs.since }}
      acknowledgeUnreachable: ${{ inputs.acknowledgeUnreachable }}
      keepLeases: ${{ inputs.keepLeases }}
      approved: ${{ inputs.approved }}
      prepare: ${{ inputs.prepare }}
      identity: ${{ inputs.identity }}
      bump: ${{ inputs.bump }}
      keys: ${{ inputs.keys }}
      otherNames: ${{ inputs.otherNames }}
  - id: plan
    uses: recover.plan
    with: { decision: '${{ steps.choice }}' }
  - id: decided
    uses: recover.revise
    with: { decision: '${{ steps.choice }}', plan: '${{ steps.plan }}' }
outputs: ${{ steps.decided }}
