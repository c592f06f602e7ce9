import { type Command, UsageError } from '../../command.ts'
import { exitCodes } from '../../exit-codes.ts'

export const prepare: Command = {
  name: 'audit prepare',
  usage: 'URL --role ROLE [--key FILE]',
  summary: 'create the tables of the record in a Postgres database',
  details: `URL contains the owner of the database: postgres://owner@db/quorate. Workers connect as ROLE, which can only read and
add: QUORATE_AUDIT=postgres://ROLE@db/quorate. A missing role is created, without a password.
The command may be repeated, also with another role. \`quorate audit gc\` needs the owner's URL.

--key names the key that seals the record, and creates the file if it is missing. Workers then need it as
QUORATE_AUDIT_KEY. Repeat the command to name another key too.`,
  flags: {
    role: { type: 'string', value: 'ROLE', help: 'the role of the workers' },
    key: { type: 'string', value: 'FILE', help: 'the private key that seals the record' },
  },
  positionals: { min: 1, max: 1 },
  async run({ positionals, flags, terminal }) {
    const [url = ''] = positionals
    const role = flags.text('role') ?? ''
    if (!/^postgres(ql)?:\/\//.test(url))
      throw new UsageError(`"${url}" is not a database URL. Write postgres://OWNER@HOST/DATABASE.`)
    if (role === '') throw new UsageError('--role is missing. Name the role of the workers.')
    const { openPostgresStore, preparePostgres } = await import('../../../audit/record/postgres.ts')
    const { openSealKey } = await import('../../../audit/verify/seal-key.ts')
    const { nameSealKey } = await import('../../../audit/verify/record-key.ts')
    const file = flags.text('key')
    if (file === '') throw new UsageError('--key is empty. Name the file of the key.')
    const key = file === undefined ? undefined : openSealKey(file)
    await preparePostgres(url, role)
    if (key !== undefined) {
      const record = await openPostgresStore(url)
      try {
        await nameSealKey(record, key)
      } finally {
        await record.close()
      }
    }
    terminal.out(
      flags.on('json')
        ? JSON.stringify({ role, key: key?.fingerprint })
        : `The tables are ready, and ${role} can read and add. Start workers with QUORATE_AUDIT=postgres://${role}@…${file === undefined ? '' : ` and a copy of ${file} as QUORATE_AUDIT_KEY`}.`,
    )
    return exitCodes.done
  },
}
