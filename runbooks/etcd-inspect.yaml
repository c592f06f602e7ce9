# yaml-language-server: $schema=../docs/runbook.schema.json
runbook: 1
name: etcd-inspect
title: Look at a cluster and its hosts, and recommend what to do
situation: You want to know how a cluster is
description: |
  The run asks every member separately and checks every host over SSH. It reports the leader, members that lag,
  differences in the data, the size of the databases, disks, clocks, certificates, versions, and the connections between
  hosts. It reads from etcd's log why a member ended, and finds what will break the next start and what interrupted runs
  left. The output `next` is the one command to run next, and its plan was accepted: run it, then inspect again. It also
  works when members or hosts are down or the quorum is lost, and lists what it could not find out. It changes nothing
  and needs no lock, so you can start it at any time, even beside another run.
inputs:
  cluster: { type: cluster, description: The cluster to check }
  hash: { type: boolean, default: true, description: 'Compare the keys of all members too, which reads each database' }
  backups: { type: boolean, default: false, description: 'Also find the restorable times, which the console draws' }
cluster: ${{ inputs.cluster }}

steps:
  - id: survey
    uses: etcd.survey
    with:
      hash: ${{ inputs.hash }}
      plan: true
  - if: inputs.backups
    uses: backup.timelines

outputs:
  summary: ${{ steps.survey.summary }}
  members: ${{ steps.survey.memberLines }}
  hosts: ${{ steps.survey.hostLines }}
  network: ${{ steps.survey.networkLines }}
  problems: >-
    ${{ steps.survey.etcd.problems.size() > 0 ? steps.survey.etcd.problems :
    steps.survey.findings.map(f, f.severity == "urgent", f.message) }}
  unknown: ${{ steps.survey.unknown }}
  warnings: ${{ steps.survey.warnings }}
  advice: ${{ steps.survey.advice }}
  findings: ${{ steps.survey.findings }}
  runbooks: ${{ steps.survey.runbooks }}
  next: ${{ steps.survey.next }}
