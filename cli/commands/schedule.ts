import { momentText } from '../../dsl/util/duration.ts'
import type { ScheduleTimes, ScheduleView } from '../../client/schedule.ts'
import { type Command, type Flags, UsageError, setting } from '../command.ts'
import { withConnection } from '../connection.ts'
import { currentUser } from '../identity.ts'
import { durationOf } from '../flag-values.ts'
import { requireValidInputs } from '../files/check-inputs.ts'
import { inputFlags, readInputs } from '../files/read-inputs.ts'
import { readRules } from '../files/read-rules.ts'
import { printList } from '../view/table.ts'
import { timesText } from '../../views/schedule.ts'

export const schedule: Command = {
  name: 'schedule',
  usage: 'RUNBOOK --every DURATION | --cron FIELDS [--cluster C] [--input NAME=VALUE ...]',
  summary: 'run a runbook on a recurring schedule',
  details: `Temporal starts the runs, so this machine does not need to stay on. If the previous run is still active, the next one is skipped. If
another run holds the cluster's lock, the new one waits. \`quorate schedules\` lists all schedules.`,
  flags: {
    every: { value: 'DURATION', help: 'the interval, such as 30m, 6h or 24h' },
    cron: {
      multiple: true,
      value: 'FIELDS',
      help: "a cron expression in UTC, such as '0 3 * * *'; can be repeated",
    },
    name: { value: 'NAME', help: 'the name of the schedule (default RUNBOOK-CLUSTER)' },
    ...inputFlags,
  },
  positionals: { min: 1, max: 1 },
  async run({ positionals, flags, terminal, environment, print }) {
    const [runbook = ''] = positionals
    const times = timesIn(flags)
    const inputs = readInputs(flags.texts('input'), flags.text('cluster'))
    const program = await requireValidInputs(runbook, inputs, { environment, terminal })
    // Runbooks for a cluster that has lost quorum must be started by an operator.
    if (program !== undefined && program.quorum !== 'kept')
      throw new UsageError(`${runbook} is for a cluster that has lost quorum and cannot be scheduled.`)
    const { cluster } = inputs
    const name = flags.text('name') ?? (cluster === undefined ? runbook : `${runbook}-${cluster}`)
    return withConnection({ environment }, async (connection) => {
      const { createSchedule } = await import('../../client/schedule.ts')
      const { whyScheduleStops, workersHavePolicy } = await import('../policy-advice.ts')
      const by = currentUser(environment)
      const signer = connection.keys?.().key?.signer
      const rules =
        setting(environment, 'QUORATE_POLICY') === undefined
          ? undefined
          : await readRules(environment).catch(() => undefined)
      const { governs } = await import('../../dsl/policy/policy.ts')
      const planned = { runbook, cluster: cluster ?? '', by, ...(signer && { signer }) }
      const why = rules && governs(rules.policy) && whyScheduleStops(rules.policy, planned, rules.inventory)
      if (why) throw new UsageError(`The policy would block this schedule. ${why} Nothing was created.`)
      await createSchedule(connection, { name, runbook, inputs, by, ...times })
      if (rules === undefined && (await workersHavePolicy(connection)))
        terminal.err(
          'The workers use a policy that this command cannot read. Run `quorate doctor` on a worker to check whether it allows the schedule.',
        )
      print({ name }, `${name}: ${runbook} ${timesText(times)}`)
    })
  },
}

export const schedules: Command = {
  name: 'schedules',
  summary: 'list all schedules',
  run: (invocation) =>
    withConnection(invocation, async (connection) => {
      const { listSchedules } = await import('../../client/schedule.ts')
      const found = await listSchedules(connection)
      printList(invocation, {
        json: found,
        head: ['SCHEDULE', 'RUNBOOK', 'WHEN', 'NEXT', 'LAST OUTCOME', 'LAST RUN', 'BY'],
        rows: found.map(row),
        none: 'No schedules found. See `quorate help schedule` to create one.',
      })
    }),
}

export const unschedule: Command = {
  name: 'unschedule',
  usage: 'SCHEDULE',
  summary: 'remove a schedule; runs that it started continue',
  positionals: { min: 1, max: 1 },
  run: ({ positionals: [name = ''], environment, print }) =>
    withConnection({ environment }, async (connection) => {
      const { deleteSchedule } = await import('../../client/schedule.ts')
      await deleteSchedule(connection, name)
      print({ name }, `Removed schedule ${name}.`)
    }),
}

function timesIn(flags: Flags): ScheduleTimes {
  const [every, cron] = [flags.text('every'), flags.texts('cron')]
  const everyMs = every === undefined ? undefined : durationOf('--every', every)
  if (everyMs !== undefined && everyMs < 60_000)
    throw new UsageError(`Invalid --every value "${every}": expected at least one minute, such as 30m or 6h.`)
  if (everyMs === undefined && cron.length === 0)
    throw new UsageError('Specify when to run, for example with --every 6h or --cron "0 3 * * *".')
  return { ...(everyMs !== undefined && { everyMs }), ...(cron.length > 0 && { cron }) }
}

function row(view: ScheduleView): readonly string[] {
  const { name, runbook, paused, nextMs, lastRun = '', lastOutcome = lastRun && 'unknown', by = '' } = view
  const next = nextMs === undefined ? '' : momentText(nextMs)
  return [name, runbook, timesText(view), paused ? 'paused' : next, lastOutcome, lastRun, by]
}
