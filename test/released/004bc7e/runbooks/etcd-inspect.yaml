# yaml-language-server: $schema=../docs/runbook.schema.json
runbook: 1
name: etcd-inspect
title: Look at a cluster and its hosts, and say what should be done
description: |
  Asks every member by itself and looks at every host over SSH: who leads, who lags, whether all hold the same
  data, how full the databases are, disks, clocks, certificates, versions, and who reaches whom. Says which
  runbook fits what is seen. Works when members or hosts are down and when the quorum is lost: what cannot be
  learnt is said. Changes nothing and needs no lock, so it can be run at any time, beside any other run.

inputs:
  cluster:
    type: cluster
    description: The cluster to look at
  hash:
    type: boolean
    default: true
    description: Compare the keys of all members too, which reads the whole store of each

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
