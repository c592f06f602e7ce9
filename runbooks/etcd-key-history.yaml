# yaml-language-server: $schema=../docs/runbook.schema.json
runbook: 1
name: etcd-key-history
title: Show what happened to the keys, and when
situation: Data was deleted or corrupted by mistake
description: |
  The run reads the changes to a key, a prefix, a Kubernetes namespace or all keys, from the continuous backup and from
  etcd's history. It groups them into bursts. For each, it shows the time, the revisions, how many keys were created,
  changed and deleted, some key names, and the command that restores the state before it. It shows no values. Without a
  continuous backup, it has revisions but no times. It changes nothing and needs no lock.
inputs:
  cluster: { type: cluster, description: The cluster }
  key: { type: string, default: '', description: Only this key }
  prefix: { type: string, default: '', description: Only the keys with this prefix }
  namespace: { type: string, default: '', description: Only this Kubernetes namespace and its objects }
  since:
    type: string
    default: 24h
    description: 'The start: a time with a time zone, such as 2027-03-01T02:00:30Z, an age, or a revision'
  until: { type: string, default: '', description: 'The end, in the same way. Default: now' }
cluster: ${{ inputs.cluster }}

steps:
  - id: history
    uses: keys.history
    onFailure: fail
    with:
      key: ${{ inputs.key }}
      prefix: ${{ inputs.prefix }}
      namespace: ${{ inputs.namespace }}
      since: ${{ inputs.since }}
      until: ${{ inputs.until }}

outputs:
  summary: ${{ steps.history.summary }}
  highlights: [bursts, notShown]
  unknown: ${{ steps.history.unknown }}
  bursts: ${{ steps.history.bursts }}
  notShown: ${{ steps.history.folded }}
