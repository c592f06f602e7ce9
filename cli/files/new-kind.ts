import { schemaHint } from './new-runbook.ts'

interface NewKind {
  readonly name: string
  /** The first word of its actions, which has no dashes. */
  readonly subject: string
  readonly schemas: string
}

export const actionSubject = (kind: string): string => kind.replaceAll('-', '')

/**
 * Returns a kind, its actions, and a runbook with its test, by the names of their files. They work without changes for
 * a systemd unit with the name of the kind. `schemas` is the directory of the JSON Schemas.
 */
export function newKindFiles(
  name: string,
  schemas: string,
): readonly (readonly [name: string, text: string])[] {
  const subject = actionSubject(name)
  const asked = { name, subject, schemas }
  return [
    [`${name}.yaml`, kindText(asked)],
    [`${subject}.member.yaml`, memberText(asked)],
    [`${subject}.spare.yaml`, spareText(asked)],
    [`${subject}.restart.yaml`, restartText(asked)],
    [`${name}-rolling-restart.yaml`, runbookText(asked)],
    [`${name}-rolling-restart.test.yaml`, testText(asked)],
  ]
}

const kindText = ({ name, subject, schemas }: NewKind): string => `${schemaHint(schemas, 'kind.schema.json')}
# In the inventory, a cluster of this kind needs "kind: ${name}" and its members.
kind: 1
name: '${name}'
title: '${name}'
rule: majority # what must be left when a member is out of service; or primary, or { atLeast: 2 }
member: ${subject}.member
spare: ${subject}.spare
`

const memberText = ({
  name,
  subject,
  schemas,
}: NewKind): string => `${schemaHint(schemas, 'action.schema.json')}
action: 1
name: ${subject}.member
title: see how the member is
description: Says whether the member on a host serves, and if not, why.
effect: read

inputs:
  host: { description: The host of the member }

outputs: # also "leader" (boolean) and "version", if the system has them
  healthy: { type: boolean, description: It serves }
  down: { type: boolean, description: It certainly does not run }
  why: { description: Why it is not healthy }

# A unit can run and not serve, so ask the system itself here too.
stopOnError: true
run: |
  state=$(systemctl show --value --property ActiveState ${name}.service)
  case $state in
    active) echo '{"healthy": true, "down": false, "why": ""}' ;;
    inactive | failed) echo '{"healthy": false, "down": true, "why": "${name}.service does not run"}' ;;
    *) printf '{"healthy": false, "down": false, "why": "${name}.service is %s"}' "$state" ;;
  esac
`

const spareText = ({ subject, schemas }: NewKind): string => `${schemaHint(schemas, 'action.schema.json')}
action: 1
name: ${subject}.spare
title: see whether the system can do without the member
description: Asks the system whether it can spare the member on a host.
effect: read

inputs:
  host: { description: The host of the member }

outputs:
  spare: { type: boolean, description: The system can do without the member }
  why: { description: Why not }

# The guard counts the healthy members itself. Refuse here for what only the system knows, such as the last copy of data.
stopOnError: true
run: |
  echo '{"spare": true, "why": ""}'
`

const restartText = ({
  name,
  subject,
  schemas,
}: NewKind): string => `${schemaHint(schemas, 'action.schema.json')}
action: 1
name: ${subject}.restart
title: restart the member
description: Restarts the member on a host.
effect: disrupt # the guard first checks the rule of the kind

inputs:
  cluster: { description: The cluster }
  host: { description: The host of the member }

run: [systemctl, restart, ${name}.service]
`

const runbookText = ({
  name,
  subject,
  schemas,
}: NewKind): string => `${schemaHint(schemas, 'runbook.schema.json')}
runbook: 1
name: ${name}-rolling-restart
title: Restart every member of ${name}, one at a time

inputs:
  cluster: { type: cluster, description: The cluster }
  soak: { type: duration, default: 10s, description: How long it must stay healthy after each restart }

checks:
  - id: before
    uses: cluster.inspect
    else: Repair \${{ inputs.cluster }} first
  - name: the cluster can spare a member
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
        name: \${{ member.name }} is healthy again, and stays so
        gate: cluster.inspect
        until: gate.healthy
        stable: \${{ inputs.soak }}
        else: \${{ member.name }} is not healthy after its restart
`

const testText = ({ schemas }: NewKind): string => `${schemaHint(schemas, 'runbook-test.schema.json')}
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
  - name: the members are restarted one after the other
    expect:
      changes: [restart: { host: h1 }, restart: { host: h2 }, restart: { host: h3 }]

  - name: nothing is restarted while a member is not healthy
    given:
      before: { problems: [m2 is down] }
    expect: { end: failed, message: m2 is down, changes: [] }

  - name: a member that does not come back stops the run
    given:
      back: { healthy: false }
    expect: { end: waiting, changes: [restart: { host: h1 }] }
`
