import { momentText } from '../../dsl/util/duration.ts'
import type { ScheduleTimes, ScheduleView } from '../../client/schedule.ts'
import { type Command, type Flags, UsageError, type Invocation } from '../command.ts'
import { withConnection } from '../connection.ts'
import { currentUser } from '../identity.ts'
import { parseDurationFlag } from '../flag-values.ts'
import { requireValidInputs } from '../files/check-inputs.ts'
import { inputFlags, readInputs } from '../files/read-inputs.ts'
import { printList } from '../view/table.ts'
import { timesText } from '../../views/schedule.ts'
import { fleetFlags, fleetRequestOf } from './fleet.ts'
import type { TemporalConnection } from '../../client/connection.ts'
import { overwriteFile } from '../../disk/durable.ts'
import { readTextSync } from '../../activities/common/text-file.ts'
import { schedulePrefix } from '../../dsl/policy/signed.ts'
import { isoTime } from '../../dsl/util/text.ts'

export const schedule: Command = {
  name: 'schedule',
  usage:
    'RUNBOOK --every DURATION | --cron FIELDS [--cluster C | --clusters SELECTION] [--input NAME=VALUE ...]',
  summary: 'run a runbook on a recurring schedule',
  details: `Temporal starts the runs, so this machine does not need to stay on. If the previous run is still active, the next one is skipped. If
another run holds the cluster's lock, the new one waits. \`quorate schedules\` lists all schedules.

A worker checks the schedule first, and refuses it if its runs could never start. With --clusters, each time starts a fleet.`,
  flags: {
    every: { value: 'DURATION', help: 'the interval, such as 30m, 6h or 24h' },
    cron: {
      multiple: true,
      value: 'FIELDS',
      help: "a cron expression in UTC, such as '0 3 * * *'; can be repeated",
    },
    name: { value: 'NAME', help: 'the name of the schedule (default RUNBOOK-CLUSTER)' },
    ...inputFlags,
    ...fleetFlags,
  },
  positionals: { min: 1, max: 1 },
  async run({ positionals, flags, terminal, environment, print }) {
    const [runbook = ''] = positionals
    const times = timesIn(flags)
    const isFleet = Object.keys(fleetFlags).some((flag) => flags.on(flag))
    if (isFleet && flags.on('cluster'))
      throw new UsageError('Use either --cluster, or --clusters with the flags of a fleet.')
    const inputs = readInputs(flags.texts('input'), flags.text('cluster'))
    if (!isFleet) await requireValidInputs(runbook, inputs, { environment, terminal })
    const place = isFleet ? 'fleet' : inputs['cluster']
    const name = flags.text('name') ?? (place === undefined ? runbook : `${runbook}-${place}`)
    const request = {
      name,
      runbook,
      inputs,
      by: currentUser(environment),
      ...times,
      ...(isFleet && { fleet: fleetRequestOf(runbook, flags) }),
    }
    return withConnection({ environment }, async (connection) => {
      const { createSchedule, requireAdmissible } = await import('../../client/schedule.ts')
      await requireAdmissible(connection, request)
      await createSchedule(connection, request)
      const handle = connection.client.schedule.getHandle(schedulePrefix + name)
      const made = await connection.ask(() => handle.describe()).catch(() => undefined)
      const next = made?.info.nextActionTimes.slice(0, 3).map((time) => isoTime(time.getTime()))
      print({ name, next }, `${name}: ${runbook} ${timesText(times)}`)
      if (next && !flags.on('json')) terminal.err(`Next runs: ${next.join(', ')}.`)
    })
  },
}

export const schedules: Command = {
  name: 'schedules',
  usage: '[--export FILE | --import FILE]',
  summary: 'list, export or import all schedules',
  flags: {
    export: { value: 'FILE', help: 'write the schedules and their signatures to a file' },
    import: { value: 'FILE', help: 'create the exported schedules that do not exist' },
  },
  run: (invocation) =>
    withConnection(invocation, async (connection) => {
      if (invocation.flags.on('export') || invocation.flags.on('import'))
        return copySchedules(connection, invocation)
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

async function copySchedules(connection: TemporalConnection, { flags, print }: Invocation): Promise<void> {
  const { exportSchedules, importSchedules, parseSchedules } = await import('../../client/schedule-file.ts')
  const [from, to = ''] = [flags.text('import'), flags.text('export')]
  if (from !== undefined) {
    if (to !== '') throw new UsageError('Use either --export or --import.')
    const created = await importSchedules(connection, parseSchedules(readTextSync(from)))
    return print({ created }, `Schedules created: ${created.length}. Check them with \`quorate doctor\`.`)
  }
  const file = await exportSchedules(connection)
  overwriteFile(to, JSON.stringify(file, null, 2), { mode: 0o600 })
  print(
    { exported: file.schedules.map(({ name }) => name) },
    `Schedules written to ${to}: ${file.schedules.length}.`,
  )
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
  const everyMs = every === undefined ? undefined : parseDurationFlag('--every', every)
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
