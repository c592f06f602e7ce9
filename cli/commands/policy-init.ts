import { existsSync } from 'node:fs'
import { join, resolve } from 'node:path'
import { argvText } from '../../dsl/util/argv-text.ts'
import { type Command, UsageError } from '../command.ts'
import { createFile, makeDirectory } from '../../disk/durable.ts'
import { requireTeam, starterPolicy, teamFlags, teamIn } from '../files/starter-policy.ts'

export const policyInit: Command = {
  name: 'policy init',
  usage: '--operators NAME,NAME [--backups NAME,NAME] [--emergency NAME] [--directory DIR]',
  summary: 'generate a starter policy and a key for each user',
  details: `Operators can do everything, but a second operator must approve any disruption. Users listed in --backups can only
take backups, and auditors can only view. Keys are also generated for the console, the chat bot and the alert receiver. Existing files are never overwritten. See docs/how-to/permissions.md.`,
  flags: {
    ...teamFlags,
    directory: { value: 'DIR', help: 'where to write policy.yaml and keys/ (default: current directory)' },
  },
  async run({ flags, print }) {
    const team = requireTeam(teamIn(flags))
    const directory = resolve(flags.text('directory') ?? '.')
    const policy = join(directory, 'policy.yaml')
    const people = [...new Set([...team.operators, ...team.backups])]
    const keys = [...people, 'chat', 'alerts', 'console'].map((signer) => ({
      signer,
      file: join(directory, 'keys', `${signer}.pem`),
    }))
    const taken = [policy, ...keys.map(({ file }) => file)].find((file) => existsSync(file))
    if (taken !== undefined)
      throw new UsageError(`${taken} already exists. Choose another --directory. Nothing was written.`)
    const { openSigningKey } = await import('../../client/signing.ts')
    // Only `keys/` is private, because workers may run as a different user and must read the policy.
    makeDirectory(directory)
    const signers = keys.map(({ signer, file }) => ({ signer, key: openSigningKey(file, signer).publicKey }))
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
