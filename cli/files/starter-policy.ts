import { personOf } from '../../dsl/policy/person.ts'
import { systemOf, routineRunbooks } from '../../dsl/systems.ts'
import { type Flags, UsageError } from '../command.ts'

export const teamFlags = {
  operators: {
    multiple: true,
    value: 'NAMES',
    help: 'users who can start and approve runs (at least two)',
  },
  backups: { multiple: true, value: 'NAMES', help: 'users who can only take backups' },
  emergency: { multiple: true, value: 'NAMES', help: 'operators who can approve alone in an emergency' },
  'operator-group': {
    multiple: true,
    value: 'GROUP',
    help: 'a login group whose members are operators (default quorate-operators)',
  },
  'auditor-group': {
    multiple: true,
    value: 'GROUP',
    help: 'a login group whose members can only view (default quorate-auditors)',
  },
}

const reserved = new Set(['chat', 'alerts', 'alert', 'worker', 'console', 'scheduler'])

export type Team = Readonly<
  Record<'operators' | 'backups' | 'emergency' | 'operatorGroups' | 'auditorGroups', readonly string[]>
>

export function teamIn(flags: Flags): Team {
  const names = (flag: string): readonly string[] => {
    const given = flags
      .texts(flag)
      .flatMap((text) => text.split(','))
      .map((name) => name.trim())
    const wrong = given.find((name) => !/^[A-Za-z\d][\w.-]{0,63}$/.test(name) || reserved.has(personOf(name)))
    if (wrong !== undefined)
      throw new UsageError(
        `--${flag}: "${wrong}" is not a valid user name. Use a login name such as ada, without "@".`,
      )
    if (given.length > 1000) throw new UsageError(`--${flag} takes at most 1000 names.`)
    return [...new Set(given.map(personOf))]
  }
  return {
    operators: names('operators'),
    backups: names('backups'),
    emergency: names('emergency'),
    operatorGroups: flags.texts('operator-group'),
    auditorGroups: flags.texts('auditor-group'),
  }
}

export function requireTeam(team: Team): Team {
  if (team.operators.length < 2)
    throw new UsageError(
      '--operators requires at least two users, so that one can approve runs that the other starts.',
    )
  const outsider = team.emergency.find((name) => !team.operators.includes(name))
  if (outsider !== undefined) throw new UsageError(`--emergency: ${outsider} is not listed in --operators.`)
  return team
}

const list = (names: readonly string[]): string => `[${names.map((name) => JSON.stringify(name)).join(', ')}]`

export type SignerKey = Readonly<Record<'signer' | 'key', string>>

/** Returns a key's entry under `signers`. */
export function signerEntry({ signer, key }: SignerKey) {
  if (signer === 'console') return { key, roles: ['operator', 'auditor'] }
  return signer === 'chat' ? { key } : { key, people: [signer === 'alerts' ? 'alert' : signer] }
}

export function starterPolicy(
  { operators, backups, emergency, operatorGroups, auditorGroups }: Team,
  keys: readonly SignerKey[],
): string {
  const signers = keys.map((one) => `  ${JSON.stringify(one.signer)}: ${JSON.stringify(signerEntry(one))}`)
  const withAny = (names: readonly string[], text: string): string => (names.length > 0 ? text : '')
  const { backup, inspect } = systemOf().runbooks
  const backupRule = `  - name: the backup team takes backups
    roles: backup-team
    may: [look, run]
    runbooks: [${backup}, ${inspect}]
    # clusters: [team=a]
`
  return `# Controls who can start runs and make decisions. See docs/how-to/permissions.md. Test it with \`quorate policy check\`.
roles:
  operator: ${list(operators)}
  auditor: []
${withAny(backups, `  backup-team: ${list(backups)}\n`)}${withAny(emergency, `  emergency: ${list(emergency)}\n`)}
# The groups of your identity provider that give these roles in the console.
groups:
  operator: ${list(operatorGroups.length > 0 ? operatorGroups : ['quorate-operators'])}
  auditor: ${list(auditorGroups.length > 0 ? auditorGroups : ['quorate-auditors'])}

allow:
  - name: operators
    roles: operator
    may: [look, plan, run, decide, override]
  - name: auditors
    roles: auditor
    may: look
${withAny(backups, backupRule)}  - name: automatic backups
    standing: [schedule, continuous-backup]
    may: run
    runbooks: [${routineRunbooks.join(', ')}]
  - name: alerts diagnose and propose
    standing: alert
    may: [look, plan]

require:
  - name: a second operator approves disruptions
    harm: disruption
    roles: operator
    # clusters: [env=prod]
${withAny(emergency, '\nemergency: emergency')}
unsigned: refuse
requesterApproves: false
requireAsk: true

# A signer without "people" signs on behalf of every user. Remove those of services that you do not run.
signers:
${signers.join('\n')}
`
}
