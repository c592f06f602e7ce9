# yaml-language-server: $schema=../docs/runbook.schema.json
runbook: 1
name: cluster-diagnose
title: Diagnose a cluster of any kind, and recommend next steps
situation: You want to check a cluster's health
description: |
  The run asks the cluster's kind for its findings. The `next` output is the command to run next. Its plan is already
  validated. The console and the chat bot use this runbook for custom kinds. It changes nothing and needs no lock.
inputs:
  cluster: { type: cluster, description: The cluster to check }
cluster: ${{ inputs.cluster }}

steps:
  - id: diagnosis
    uses: cluster.diagnose
    with: { plan: true }

outputs:
  summary: ${{ steps.diagnosis.summary }}
  leader: ${{ steps.diagnosis.leader }}
  problems: ${{ steps.diagnosis.findings.map(f, f.severity == "urgent", f.message) }}
  unknown: ${{ steps.diagnosis.unknown }}
  advice: ${{ steps.diagnosis.advice }}
  findings: ${{ steps.diagnosis.findings }}
  next: ${{ steps.diagnosis.next }}
