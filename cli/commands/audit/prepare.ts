import { closeAfter } from '../../../dsl/util/attempt.ts'
import { type Command, UsageError } from '../../command.ts'

export const prepare: Command = {
  name: 'audit prepare',
  usage: 'URL --role ROLE [--key FILE]',
  summary: 'create the audit log tables in a Postgres database',
  details: `URL must connect as the database owner: postgres://owner@db/quorate. Workers connect as ROLE, which can only read and
append: QUORATE_AUDIT=postgres://ROLE@db/quorate. If the role does not exist, it is created without a password.
You can safely run the command again, including with another role. \`quorate audit gc\` requires the owner's URL.

--key registers the audit log's signing key, and generates the file if it does not exist. Workers then need this file as
QUORATE_AUDIT_KEY. Run the command again to register an additional key.`,
  flags: {
    role: { value: 'ROLE', help: 'the database role that workers use' },
    key: { value: 'FILE', help: 'the private signing key for the audit log' },
  },
  positionals: { min: 1, max: 1 },
  async run({ positionals, flags, print }) {
    const [url = ''] = positionals
    const role = flags.text('role') ?? ''
    if (!/^postgres(ql)?:\/\//.test(url))
      throw new UsageError(`"${url}" is not a database URL. Use postgres://OWNER@HOST/DATABASE.`)
    if (role === '') throw new UsageError('--role is required. Specify the database role that workers use.')
    const { openPostgresStore, preparePostgres } = await import('../../../audit/record/postgres.ts')
    const { openSealKey } = await import('../../../audit/verify/seal-key.ts')
    const { nameSealKey } = await import('../../../audit/verify/record-key.ts')
    const file = flags.text('key')
    const key = file === undefined ? undefined : openSealKey(file)
    await preparePostgres(url, role)
    if (key !== undefined) await closeAfter(await openPostgresStore(url), (log) => nameSealKey(log, key))
    print(
      { role, key: key?.fingerprint },
      `The tables are ready, and ${role} can read and append. Start workers with QUORATE_AUDIT=postgres://${role}@…${file === undefined ? '' : ` and a copy of ${file} as QUORATE_AUDIT_KEY`}.`,
    )
  },
}
