# yaml-language-server: $schema=../docs/runbook.schema.json
runbook: 1
name: etcd-inspect
title: Inspect a cluster and its hosts, and recommend next steps
situation: You want to check a cluster's health
listed: first
description: |
  The run queries each member individually and checks each host over SSH. It reports the leader, lagging members, data
  mismatches, database sizes, disks, clocks, certificates, versions and connectivity between hosts. It reads the etcd
  log to find out why a member exited, and detects problems that would break the next start as well as leftovers from
  interrupted runs. It also reports recent elections, restarts, failed writes and slow disks with their likely cause,
  and how soon a growing database will reach its quota. The `next` output is the command to run next. Its plan is
  already validated. Run that command, then inspect again. This runbook also works when members or hosts are down or
  quorum is lost, and lists anything it could not determine. It changes nothing and needs no lock, so you can start it
  at any time, even during another run.
inputs:
  cluster: { type: cluster, description: The cluster to check }
  hash: { type: boolean, default: true, description: Also compare the keys of all members (reads each database) }
  backups: { type: boolean, default: false, description: 'Also find the restorable times, for display in the console' }
cluster: ${{ inputs.cluster }}

steps:
  - id: survey
    uses: etcd.survey
    with:
      hash: ${{ inputs.hash }}
      plan: true
      inventory: true
  - if: inputs.backups
    uses: backup.timelines

outputs:
  summary: ${{ steps.survey.summary }}
  recoverable: ${{ steps.survey.backupVerdict.summary }} # Could we recover from the backups now?
  members: ${{ steps.survey.memberLines }}
  hosts: ${{ steps.survey.hostLines }}
  network: ${{ steps.survey.networkLines }}
  problems: >-
    ${{ steps.survey.etcd.problems.size() > 0 && !steps.survey.history.copies.exists(c, c.lost) ? steps.survey.etcd.problems :
    steps.survey.findings.map(f, f.severity == "urgent", f.message) }}
  unknown: ${{ steps.survey.unknown }}
  warnings: ${{ steps.survey.warnings }}
  advice: ${{ steps.survey.advice }}
  findings: ${{ steps.survey.findings }}
  runbooks: ${{ steps.survey.runbooks }}
  next: ${{ steps.survey.next }}
  overview: ${{ steps.survey.overview }}
