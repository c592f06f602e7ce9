# yaml-language-server: $schema=../docs/runbook.schema.json
runbook: 1
name: etcd-inspect
title: Look at a cluster and its hosts, and recommend what to do
description: |
  The run asks every member separately and checks every host over SSH. It reports the leader, members that
  lag, differences in the data, the size of the databases, disks, clocks, certificates, versions, and the
  connections between hosts. It recommends runbooks for the problems that it finds. It also works when members
  or hosts are down or the quorum is lost, and lists what it could not find out. It changes nothing and needs
  no lock, so you can start it at any time, even beside another run.

inputs:
  cluster:
    type: cluster
    description: The cluster to check
  hash:
    type: boolean
    default: true
    description: Compare the keys of all members too. This reads the whole database of each member

cluster: ${{ inputs.cluster }}

steps:
  - id: survey
    uses: etcd.survey
    with: { cluster: '${{ inputs.cluster }}', hash: '${{ inputs.hash }}' }

outputs:
  summary: '${{ steps.survey.summary }}'
  members: '${{ steps.survey.memberLines }}'
  hosts: '${{ steps.survey.hostLines }}'
  network: '${{ steps.survey.networkLines }}'
  problems: '${{ steps.survey.etcd.problems }}'
  unknown: '${{ steps.survey.unknown }}'
  advice: '${{ steps.survey.advice }}'
  runbooks: '${{ steps.survey.runbooks }}'
