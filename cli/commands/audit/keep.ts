import type { RunRow } from '../../../audit/record/store.ts'
import { type Command, type Invocation, UsageError } from '../../command.ts'
import { currentUser } from '../../identity.ts'
import { parseDurationFlag } from '../../flag-values.ts'
import { findRecorded, recordFlag, openSealKeyForCommand, withRecord } from '../../record.ts'
import { counted } from '../../../audit/report/times.ts'

const reasonFlag = { value: 'TEXT', help: 'the reason, which is signed and stored' }

export const holdCommand: Command = {
  name: 'audit hold',
  usage: 'RUN --reason TEXT',
  summary: 'protect a run from `quorate audit gc` until it is released',
  flags: { reason: reasonFlag, ...recordFlag },
  positionals: { min: 1, max: 1 },
  run: (invocation) => change(invocation, 'hold', 'is on hold until you run `quorate audit release`.'),
}

export const releaseCommand: Command = {
  name: 'audit release',
  usage: 'RUN --reason TEXT',
  summary: 'end a hold',
  flags: { reason: reasonFlag, ...recordFlag },
  positionals: { min: 1, max: 1 },
  run: (invocation) => change(invocation, 'release', 'is no longer on hold.'),
}

/** Places or releases a hold on a run, as a signed checkpoint. */
async function change(invocation: Invocation, kind: 'hold' | 'release', result: string) {
  const { flags, print, positionals, environment } = invocation
  const reason = flags.text('reason') ?? ''
  if (reason.trim() === '')
    throw new UsageError(
      '--reason is required. It is stored permanently, so write one that will make sense years from now.',
    )
  return withRecord({ ...invocation, write: true }, async (store) => {
    const { run, workflow } = await findRecorded(store, positionals[0] ?? '')
    const retention = await import('../../../audit/verify/retention.ts')
    const key = await openSealKeyForCommand(store, invocation)
    const { checkpoint } = await retention[kind](store, run, key, { reason, by: currentUser(environment) })
    print(checkpoint, `${workflow} ${result}`)
  })
}

export const gc: Command = {
  name: 'audit gc',
  usage: '--older-than AGE | --run RUN … --reason TEXT [--yes]',
  summary: 'prune old runs in the audit log',
  details: `Without --yes, only shows what would be removed. Each removal is recorded as a signed checkpoint, so \`quorate audit verify\`
still passes and lists what was removed, when and by whom. Active runs and runs on hold are kept.`,
  flags: {
    'older-than': { value: 'AGE', help: 'remove runs that finished more than AGE ago, such as 400d' },
    run: { multiple: true, value: 'RUN', help: 'remove this run; can be repeated' },
    reason: reasonFlag,
    yes: { help: 'actually remove the runs' },
    ...recordFlag,
  },
  async run(invocation) {
    const { flags, terminal, environment } = invocation
    const [age, names, reason] = [flags.text('older-than'), flags.texts('run'), flags.text('reason')]
    if ((age === undefined) === (names.length === 0))
      throw new UsageError('Select runs with either --older-than 400d or --run RUN.')
    const olderThanMs = age === undefined ? 0 : parseDurationFlag('--older-than', age)
    if (reason === undefined && age === undefined) throw new UsageError('--run requires --reason.')
    const write = flags.on('yes')
    const { removeRuns } = await import('../../../audit/verify/retention.ts')
    return withRecord({ ...invocation, write }, async (store) => {
      const runs = await Promise.all(names.map(async (name) => (await findRecorded(store, name)).run))
      const done = await removeRuns(store, await openSealKeyForCommand(store, invocation), {
        what: age === undefined ? { runs } : { olderThanMs },
        reason: reason ?? `older than ${age}`,
        by: currentUser(environment),
        dryRun: !write,
      })
      if (flags.on('json')) terminal.out(JSON.stringify({ dryRun: !write, ...done }, null, 2))
      else {
        const verb = write ? 'Removed' : 'Would remove'
        for (const row of done.removed) terminal.out(`${verb} ${lineOf(row)}`)
        for (const { run, workflow = run, why } of done.kept) terminal.out(`Kept ${workflow}: ${why}`)
        const [removed, kept] = [done.removed.length, done.kept.length]
        terminal.err(
          write
            ? `${removed} removed, ${kept} kept.`
            : `${removed} would be removed, ${kept} kept. Add --yes to remove them.`,
        )
      }
    })
  },
}

const lineOf = ({ workflow, beganMs, events }: RunRow): string =>
  `${workflow} from ${new Date(beganMs).toISOString().slice(0, 10)}, ${counted(events, 'event')}`
