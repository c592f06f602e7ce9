import { momentText } from '../../dsl/util/duration.ts'
import type { ScheduleTimes, ScheduleView } from '../../client/schedule.ts'
import { type Command, type Flags, UsageError } from '../command.ts'
import { withConnection } from '../connection.ts'
import { whoAsks } from '../identity.ts'
import { exitCodes } from '../exit-codes.ts'
import { durationOf } from '../flag-values.ts'
import { requireValidInputs } from '../files/check-inputs.ts'
import { inputFlags, readInputs } from '../files/read-inputs.ts'
import { readRules } from '../files/read-rules.ts'
import { setting } from '../setting.ts'
import { roomIn, table } from '../view/table.ts'

export const schedule: Command = {
  name: 'schedule',
  usage: 'RUNBOOK --every DURATION | --cron FIELDS [--cluster C] [--input NAME=VALUE ...]',
  summary: 'start runs of a runbook at regular times',
  details: `Temporal starts the runs, so this machine may be off. If the previous run is still open, the next one is skipped. If
another run holds the cluster's lock, the new one waits. \`quorate schedules\` lists all schedules.`,
  flags: {
    every: { type: 'string', value: 'DURATION', help: 'the interval: 30m, 6h, 24h' },
    cron: {
      type: 'string',
      multiple: true,
      value: 'FIELDS',
      help: "times in UTC, as for cron: '0 3 * * *'; may be repeated",
    },
    name: { type: 'string', value: 'NAME', help: 'the name of the schedule (default RUNBOOK-CLUSTER)' },
    ...inputFlags,
  },
  positionals: { min: 1, max: 1 },
  async run({ positionals, flags, terminal, environment }) {
    const [runbook = ''] = positionals
    const times = timesIn(flags)
    const inputs = readInputs(flags.texts('input'), flags.text('cluster'))
    const program = await requireValidInputs(runbook, inputs, { environment, terminal })
    // A person has to start a runbook for a cluster without a quorum.
    if (program !== undefined && program.quorum !== 'kept')
      throw new UsageError(`${runbook} is for a cluster that has lost its quorum, and cannot be scheduled.`)
    const { cluster } = inputs
    const name = flags.text('name') ?? (cluster === undefined ? runbook : `${runbook}-${cluster}`)
    return withConnection({ environment }, async (connection) => {
      const { createSchedule } = await import('../../client/schedule.ts')
      const { whyScheduleStops, workersHavePolicy } = await import('../policy-advice.ts')
      const by = whoAsks(environment)
      const signer = connection.keys?.().key?.signer
      const rules =
        setting(environment, 'QUORATE_POLICY') === undefined
          ? undefined
          : await readRules(environment).catch(() => undefined)
      const { governs } = await import('../../dsl/policy/policy.ts')
      const why =
        rules &&
        governs(rules.policy) &&
        whyScheduleStops(
          rules.policy,
          { runbook, cluster: cluster ?? '', by, ...(signer && { signer }) },
          rules.inventory,
        )
      if (why) throw new UsageError(`The policy would stop this schedule. ${why} Nothing was created.`)
      await createSchedule(connection, { name, runbook, inputs, by, ...times })
      if (rules === undefined && (await workersHavePolicy(connection)))
        terminal.err(
          'The workers have a policy, which this command cannot read. `quorate doctor` on a worker tells whether it permits the schedule.',
        )
      terminal.out(flags.on('json') ? JSON.stringify({ name }) : `${name}: ${runbook} ${timesText(times)}`)
      return exitCodes.done
    })
  },
}

export const schedules: Command = {
  name: 'schedules',
  usage: '',
  summary: 'list all schedules',
  flags: {},
  positionals: { min: 0, max: 0 },
  run: ({ flags, terminal, environment }) =>
    withConnection({ environment }, async (connection) => {
      const { listSchedules } = await import('../../client/schedule.ts')
      const found = await listSchedules(connection)
      if (flags.on('json')) terminal.out(JSON.stringify(found, null, 2))
      else if (found.length === 0)
        terminal.out('There are no schedules. `quorate help schedule` shows how to create one.')
      else
        terminal.out(
          table(
            ['SCHEDULE', 'RUNBOOK', 'WHEN', 'NEXT', 'LAST OUTCOME', 'LAST RUN', 'BY'],
            found.map(row),
            roomIn(terminal),
          ),
        )
      return exitCodes.done
    }),
}

export const unschedule: Command = {
  name: 'unschedule',
  usage: 'SCHEDULE',
  summary: 'remove a schedule; runs that it started continue',
  flags: {},
  positionals: { min: 1, max: 1 },
  run: ({ positionals, flags, terminal, environment }) =>
    withConnection({ environment }, async (connection) => {
      const [name = ''] = positionals
      const { deleteSchedule } = await import('../../client/schedule.ts')
      await deleteSchedule(connection, name)
      terminal.out(flags.on('json') ? JSON.stringify({ name }) : `The schedule ${name} is removed.`)
      return exitCodes.done
    }),
}

function timesIn(flags: Flags): ScheduleTimes {
  const [every, cron] = [flags.text('every'), flags.texts('cron')]
  const everyMs = every === undefined ? undefined : durationOf('--every', every)
  if (everyMs !== undefined && everyMs < 60_000)
    throw new UsageError(`--every is "${every}", but must be a minute or more, such as 30m or 6h.`)
  if (everyMs === undefined && cron.length === 0)
    throw new UsageError('Set the times with --every 6h or --cron "0 3 * * *".')
  return { ...(everyMs !== undefined && { everyMs }), ...(cron.length > 0 && { cron }) }
}

function row({
  name,
  runbook,
  paused,
  nextMs,
  lastRun,
  lastOutcome,
  by,
  ...times
}: ScheduleView): readonly string[] {
  const next = nextMs === undefined ? '' : momentText(nextMs)
  return [
    name,
    runbook,
    timesText(times),
    paused ? 'paused' : next,
    lastOutcome ?? (lastRun ? 'not known' : ''),
    lastRun ?? '',
    by ?? '',
  ]
}

function timesText({ everyMs, cron = [] }: ScheduleTimes): string {
  const every = everyMs === undefined ? [] : [`every ${minutesText(everyMs / 60_000)}`]
  return [...every, ...cron.map((fields) => `at "${fields}" UTC`)].join(' and ')
}

function minutesText(minutes: number): string {
  return minutes % 60 === 0 ? `${minutes / 60}h` : `${Math.round(minutes * 100) / 100}m`
}
