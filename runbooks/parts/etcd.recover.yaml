# yaml-language-server: $schema=../../docs/runbook.schema.json
part: 1
name: etcd.recover
internal: true
description: Carries out the decision of etcd.decide-recovery, and revises it with what each step finds.
inputs:
  cluster: { type: cluster }
  decision: { type: output, of: recover.revise }
  stable: { type: duration }
with:
  decision: ${{ vars.decision }}
  stable: ${{ inputs.stable }}
steps:
  - set: { decision: '${{ inputs.decision }}' }

  - id: again
    name: start the members that still have their data
    if: inputs.decision.source.kind == "start"
    steps:
      - id: started
        call: etcd.start-cluster
        with: { decision: '${{ inputs.decision }}' }
      - set: { decision: '${{ steps.started }}' }

  - id: restore
    name: restore all members
    if: inputs.decision.source.kind != "start" && inputs.decision.request.identity == "new"
    steps:
      - id: prepared
        call: etcd.prepare-restore
        with: { decision: '${{ inputs.decision }}' }
        onFailure: rollbackUntilApproved
      - id: replaced
        call: etcd.replace-cluster
        with:
          planned: ${{ inputs.decision }}
          decision: ${{ steps.prepared.decision }}
          withData: ${{ steps.prepared.withData }}
      - set: { decision: '${{ steps.replaced }}' }

  - id: forced
    name: force a single-member cluster, then add the others back
    if: inputs.decision.request.identity == "same"
    steps:
      - id: grown
        call: etcd.force-survivor
        with: { decision: '${{ inputs.decision }}' }
      - set: { decision: '${{ steps.grown }}' }

  - id: kubernetes
    name: start the Kubernetes control plane
    if: >-
      inputs.decision.survey.controlPlane.planes.size() > 0 &&
      (inputs.decision.source.kind != "start" || inputs.decision.survey.controlPlane.stopped.size() > 0)
    steps:
      - id: back
        call: kubernetes.start-control-plane
        with:
          hosts: ${{ inputs.decision.survey.controlPlane.planes }}
          kubelets: ${{ inputs.decision.survey.controlPlane.kubelets }}
          unreachable: ${{ inputs.decision.survey.controlPlane.unreachable }}
          revision: ${{ vars.decision.result.revision }}
      - id: concluded
        uses: recover.revise
        with: { kubernetes: '${{ steps.back }}' }
      - set: { decision: '${{ steps.concluded }}' }

  - id: after
    gate: etcd.inspect
    with: { recent: true }
    until: gate.leader != ""
outputs:
  summary: >-
    ${{ inputs.cluster }} ${{ steps.after.alarms.size() > 0 ? "has a leader but accepts no writes" : "is serving" }},
    with ${{ steps.after.members.filter(m, m.healthy).size() }} of ${{ steps.after.members.size() }} members healthy.
    ${{ vars.decision.result.origin }}
  decision: ${{ vars.decision }}
  result: ${{ vars.decision.result }}
  plan: ${{ vars.decision.progress.plan }}
  after: ${{ steps.after }}
