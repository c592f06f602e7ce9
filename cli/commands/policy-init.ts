import { existsSync } from 'node:fs'
import { join, resolve } from 'node:path'
import { personOf } from '../../dsl/policy/person.ts'
import { argvText } from '../../dsl/util/argv-text.ts'
import { type Command, type Flags, UsageError } from '../command.ts'
import { createFile, makeDirectory } from '../../disk/durable.ts'
import { systemOf } from '../../dsl/systems.ts'

export const policyInit: Command = {
  name: 'policy init',
  usage: '--operators NAME,NAME [--backups NAME,NAME] [--emergency NAME] [--directory DIR]',
  summary: 'generate a starter policy and a key for each user',
  details: `Operators can do everything, but a second operator must approve any disruption. Users listed in --backups can only
take backups. Keys are also generated for the chat bot and the alert receiver. Existing files are never overwritten. See docs/how-to/permissions.md.`,
  flags: {
    operators: {
      multiple: true,
      value: 'NAMES',
      help: 'users who can start and approve runs (at least two)',
    },
    backups: { multiple: true, value: 'NAMES', help: 'users who can only take backups' },
    emergency: { multiple: true, value: 'NAMES', help: 'operators who can approve alone in an emergency' },
    directory: { value: 'DIR', help: 'where to write policy.yaml and keys/ (default: current directory)' },
  },
  async run({ flags, print }) {
    const team = teamIn(flags)
    const directory = resolve(flags.text('directory') ?? '.')
    const policy = join(directory, 'policy.yaml')
    const people = [...new Set([...team.operators, ...team.backups])]
    const keys = [...people, ...services].map((signer) => ({
      signer,
      file: join(directory, 'keys', `${signer}.pem`),
    }))
    const taken = [policy, ...keys.map(({ file }) => file)].find((file) => existsSync(file))
    if (taken !== undefined)
      throw new UsageError(`${taken} already exists. Choose another --directory. Nothing was written.`)
    const { openSigningKey } = await import('../../client/signing.ts')
    // Only `keys/` is private, because workers may run as a different user and must read the policy.
    makeDirectory(directory)
    const signers = keys.map(({ signer, file }) => {
      const speaksFor = signer === 'chat' ? '' : `, people: ${list([signer === 'alerts' ? 'alert' : signer])}`
      return `  ${JSON.stringify(signer)}: { key: '${openSigningKey(file, signer).publicKey}'${speaksFor} }`
    })
    createFile(policy, starterPolicy(team, signers))
    const [first = ''] = people
    const lines = [
      `Wrote ${policy} and ${keys.length} private keys in ${join(directory, 'keys')}.`,
      `1. Restart the workers with QUORATE_POLICY=${argvText([policy])}. Adopt any active runs with: quorate policy adopt`,
      `2. Give each user their key and delete your copy. Each user then sets, for example, QUORATE_BY=${first} QUORATE_KEY=PATH/${first}.pem`,
      '3. Run `quorate doctor` with the worker settings.',
    ]
    print({ policy, keys }, lines.join('\n'))
  },
}

const services = ['chat', 'alerts']

type Team = Readonly<Record<'operators' | 'backups' | 'emergency', readonly string[]>>

function teamIn(flags: Flags): Team {
  const names = (flag: string): readonly string[] => {
    const given = flags
      .texts(flag)
      .flatMap((text) => text.split(','))
      .map((name) => name.trim())
    const wrong = given.find(
      (name) =>
        !/^[A-Za-z][\w.-]{0,63}$/.test(name) || [...services, 'alert', 'worker'].includes(personOf(name)),
    )
    if (wrong !== undefined)
      throw new UsageError(
        `--${flag}: "${wrong}" is not a valid user name. Use a login name such as ada, without "@".`,
      )
    if (given.length > 1000) throw new UsageError(`--${flag} takes at most 1000 names.`)
    return [...new Set(given.map(personOf))]
  }
  const team = { operators: names('operators'), backups: names('backups'), emergency: names('emergency') }
  if (team.operators.length < 2)
    throw new UsageError(
      '--operators requires at least two users, so that one can approve runs that the other starts.',
    )
  const outsider = team.emergency.find((name) => !team.operators.includes(name))
  if (outsider !== undefined) throw new UsageError(`--emergency: ${outsider} is not listed in --operators.`)
  return team
}

const list = (names: readonly string[]): string => `[${names.map((name) => JSON.stringify(name)).join(', ')}]`

function starterPolicy({ operators, backups, emergency }: Team, signers: readonly string[]): string {
  const withAny = (names: readonly string[], text: string): string => (names.length > 0 ? text : '')
  const { backup, inspect, drill } = systemOf().runbooks
  const backupRule = `  - name: the backup team takes backups
    roles: backup-team
    may: [look, run]
    runbooks: [${backup}, ${inspect}]
    # clusters: [team=a]
`
  return `# Controls who can start runs and make decisions. See docs/how-to/permissions.md. Test it with \`quorate policy check\`.
roles:
  operator: ${list(operators)}
${withAny(backups, `  backup-team: ${list(backups)}\n`)}${withAny(emergency, `  emergency: ${list(emergency)}\n`)}
allow:
  - name: operators
    roles: operator
    may: [look, plan, run, decide, override]
${withAny(backups, backupRule)}  - name: automatic backups
    standing: [schedule, continuous-backup]
    may: run
    runbooks: [${backup}, ${drill}]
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

# "chat" signs on behalf of every enrolled user. Remove it if you do not run a chat bot.
signers:
${signers.join('\n')}
`
}
