import type { StarterFile } from '../plugin.ts'

/** Returns the prefix of a kind's action names. */
export const actionSubject = (kind: string): string => kind.replaceAll('-', '')

/**
 * Returns the starter files for a new cluster kind: its definition, its actions, runbooks, tests and an alert rule.
 * They work as is for a systemd unit named after the kind.
 */
export function newKindFiles(name: string): readonly StarterFile[] {
  const subject = actionSubject(name)
  return [
    { name: `${name}.yaml`, schema: 'kind', text: kindText(name, subject) },
    { name: `${subject}.member.yaml`, schema: 'action', text: memberText(name, subject) },
    { name: `${subject}.spare.yaml`, schema: 'action', text: spareText(subject) },
    { name: `${subject}.restart.yaml`, schema: 'action', text: restartText(name, subject) },
    { name: `${name}-rolling-restart.yaml`, schema: 'runbook', text: runbookText(name, subject) },
    { name: `${name}-rolling-restart.test.yaml`, schema: 'runbook-test', text: testText },
    { name: `${name}-start-member.yaml`, schema: 'runbook', text: remedyText(name) },
    { name: `${name}-start-member.test.yaml`, schema: 'runbook-test', text: remedyTestText },
    { name: `${name}-alerts.yaml`, schema: 'alerts', text: alertsText(name) },
  ]
}

const kindText = (name: string, subject: string): string => `
# In the inventory, a cluster of this kind needs "kind: ${name}" and its members.
kind: 1
name: '${name}'
title: '${name}'
rule: majority # what must stay available while a member is down; also: primary, or { atLeast: 2 }
member: ${subject}.member
spare: ${subject}.spare
findings: # by the code that ${subject}.member returns
  unit-stopped:
    advice: Start it.
    runbook: ${name}-start-member
    inputs: { member: '\${{ member }}' }
`

const alertsText = (name: string): string => `
# Set QUORATE_ALERTS to this file. An alert with a "cluster" label then gets a diagnosis and a proposal.
rules:
  - match: { job: '${name}' }
`

const memberText = (name: string, subject: string): string => `
action: 1
name: ${subject}.member
title: check member health
description: Reports whether the member on a host is serving, and if not, why.
effect: read

inputs:
  host: { description: The member's host }

outputs: # also "leader" (boolean) and "version", if the system has them
  healthy: { type: boolean, description: The member is serving }
  down: { type: boolean, description: The member is known to be stopped }
  why: { description: Why the member is unhealthy }
  finding: { description: A code under "findings" in the kind. Can be empty }

# A unit can be active without serving requests, so add a check of the service itself here.
run: |
  state=$(systemctl show --value --property ActiveState ${name}.service)
  case $state in
    active) echo '{"healthy": true, "down": false, "finding": "", "why": ""}' ;;
    inactive | failed) echo '{"healthy": false, "down": true, "finding": "unit-stopped", "why": "${name}.service is not running"}' ;;
    *) printf '{"healthy": false, "down": false, "finding": "", "why": "${name}.service is %s"}' "$state" ;;
  esac
`

const spareText = (subject: string): string => `
action: 1
name: ${subject}.spare
title: check whether the member can be taken down
description: Checks whether the system can tolerate losing the member on a host.
effect: read

inputs:
  host: { description: The member's host }

outputs:
  spare: { type: boolean, description: The system can tolerate losing the member }
  why: { description: Why the member cannot be taken down }

# The guard already counts healthy members. Add other checks here. For example, verify that the data is replicated.
run: |
  echo '{"spare": true, "why": ""}'
`

const restartText = (name: string, subject: string): string => `
action: 1
name: ${subject}.restart
title: restart the member
description: Restarts the member on a host.
effect: disrupt # the guard first checks the kind's rule

inputs:
  cluster: { description: The cluster }
  host: { description: The member's host }

run: [systemctl, restart, ${name}.service]
`

const runbookText = (name: string, subject: string): string => `
runbook: 1
name: ${name}-rolling-restart
title: Restart every member of ${name}, one at a time

inputs:
  cluster: { type: cluster, description: The cluster }
  soak: { type: duration, default: 10s, description: How long the cluster must stay healthy after each restart }

checks:
  - id: before
    uses: cluster.inspect
    else: Repair \${{ inputs.cluster }} first
  - name: a member is safe to restart
    assert:
      - that: steps.before.margin >= 1
        else: \${{ inputs.cluster }} has too few members to restart one.

steps:
  - id: members
    forEach: steps.before.members
    as: member
    steps:
      - id: restart
        uses: ${subject}.restart
        with:
          host: \${{ member.host }}
      - id: back
        name: \${{ member.name }} recovers and stays healthy
        gate: cluster.inspect
        until: gate.healthy
        stable: \${{ inputs.soak }}
        else: \${{ member.name }} is not healthy after its restart
`

const testText = `
inputs: { cluster: demo }

given:
  cluster.inspect:
    healthy: true
    margin: 1
    problems: []
    members:
      - { name: m1, host: h1 }
      - { name: m2, host: h2 }
      - { name: m3, host: h3 }

tests:
  - name: the members are restarted one at a time
    expect:
      changes: [restart: { host: h1 }, restart: { host: h2 }, restart: { host: h3 }]

  - name: nothing is restarted while a member is unhealthy
    given:
      before: { problems: [m2 is down] }
    expect: { end: failed, message: m2 is down, changes: [] }

  - name: a member that does not come back stops the run
    given:
      back: { healthy: false }
    expect: { end: waiting, changes: [restart: { host: h1 }] }
`

const remedyText = (name: string): string => `
runbook: 1
name: ${name}-start-member
title: Start a stopped member of ${name}

inputs:
  cluster: { type: cluster, description: The cluster }
  member: { type: member, description: The member to start }

checks:
  - id: before
    uses: cluster.inspect
    allowProblems: true
  - name: the member can be started
    assert:
      - that: steps.before.byName[inputs.member].serves == "no"
        else: \${{ inputs.member }} is not known to be stopped.

steps:
  - id: start
    uses: host.run.change
    with:
      host: \${{ steps.before.byName[inputs.member].host }}
      run: [systemctl, start, ${name}.service]
  - id: back
    name: \${{ inputs.member }} is healthy
    gate: cluster.inspect
    until: gate.byName[inputs.member].healthy
    timeout: 10m
`

const remedyTestText = `
inputs: { cluster: demo, member: m2 }

tests:
  - name: a stopped member is started
    given:
      before: { leader: m1, members: [{ name: m2, host: h2, serves: 'no' }] }
      back: { members: [{ name: m2, healthy: true }] }
    expect: { changes: [start: { host: h2 }] }

  - name: a member that may be running is left alone
    given:
      before: { leader: m1, members: [{ name: m2, host: h2, serves: unknown }] }
    expect: { end: failed, changes: [] }
`
