import type { StarterFile } from '../plugin.ts'

/** Returns a starter runbook that works as is and shows the typical structure, and its tests. */
export const newRunbookFiles = (name: string, title: string): readonly StarterFile[] => [
  { name: `${name}.yaml`, schema: 'runbook', text: runbookText(name, title) },
  { name: `${name}.test.yaml`, schema: 'runbook-test', text: testText(name) },
]

const runbookText = (name: string, title: string): string => `
runbook: 1
name: ${name} # also the Temporal workflow type
title: ${JSON.stringify(title)}
description: |
  Describe when to use this runbook, what it requires, and what it changes.

inputs:
  cluster: { type: cluster, description: The cluster }
  member: { type: member, description: The member to restart }
  soak: { type: duration, default: 10s, description: How long it must stay healthy afterwards }

# The run holds this cluster's lock.
cluster: \${{ inputs.cluster }}

steps:
  # Check the cluster first. A failure here ends the run, because nothing has changed yet.
  - id: before
    uses: etcd.inspect
    with: { cluster: '\${{ inputs.cluster }}' }
    onFailure: fail

  # Check preconditions before the first change, and explain what to do if they fail.
  - name: the member is safe to restart
    onFailure: fail
    assert:
      - that: steps.before.members.exists(m, m.name == inputs.member)
        else: '\${{ inputs.cluster }} has no member \${{ inputs.member }}.'
      - that: steps.before.healthy && steps.before.margin >= 1
        else: "\${{ inputs.cluster }} cannot tolerate losing a member right now: \${{ steps.before.problems.join(' ') }}"
      - that: steps.before.leader != inputs.member
        else: '\${{ inputs.member }} is the leader. Choose another member, or transfer leadership first.'

  # Later steps read this value as vars.host.
  - set:
      host: '\${{ steps.before.byName[inputs.member].host }}'

  # Give each change an undo so that it can be rolled back. After a failure, the run waits for a decision.
  - id: stop
    uses: service.stop
    with: { cluster: '\${{ inputs.cluster }}', host: '\${{ vars.host }}' }
    undo:
      - uses: service.start
        with: { cluster: '\${{ inputs.cluster }}', host: '\${{ vars.host }}' }

  - id: start
    uses: service.start
    with: { cluster: '\${{ inputs.cluster }}', host: '\${{ vars.host }}' }

  # After each change, wait until the cluster is healthy and stays healthy.
  - id: well
    gate: etcd.inspect
    with: { cluster: '\${{ inputs.cluster }}' }
    until: gate.healthy && gate.agree
    stable: \${{ inputs.soak }}
    every: 1s
    timeout: 5m
    else: '\${{ inputs.cluster }} did not become healthy again'

outputs:
  host: \${{ vars.host }}
`

/** Covers a success, two refusals and a failure with rollback. */
const testText = (name: string): string => `
# \`quorate test ${name}.test.yaml\` runs these tests without a cluster: actions return the values under "given".

# These inputs apply to all tests. A test can override them.
inputs: { cluster: demo, member: etcd-2 }

given:
  # All other values default to those of a healthy cluster.
  etcd.inspect:
    members:
      - { name: etcd-1, host: host-1, isLeader: true }
      - { name: etcd-2, host: host-2 }
      - { name: etcd-3, host: host-3 }

tests:
  - name: a follower is stopped and started
    expect:
      # Exactly these changes, in this order.
      changes:
        - service.stop: { cluster: demo, host: host-2 }
        - service.start: { host: host-2 }
      outputs: { host: host-2 }

  - name: the leader is left alone
    inputs: { member: etcd-1 }
    expect: { end: failed, message: etcd-1 is the leader, changes: [] }

  - name: nothing is stopped while another member is down
    given:
      etcd.inspect: { members: [{ name: etcd-1 }, { name: etcd-2 }, { name: etcd-3, reachable: false }] }
    expect: { end: failed, message: cannot tolerate losing a member, never: [service.stop] }

  - name: a member that does not start can be rolled back
    given:
      start: { fails: 'the disk on host-2 is full' }
    decide: [rollback: start]
    expect:
      end: rolledBack
      waits: [{ at: start, failure: disk on host-2 is full, offers: [retry, rollback, abort] }]
`
