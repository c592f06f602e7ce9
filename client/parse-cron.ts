import { randomUUID } from 'node:crypto'
import { msToTs, tsToMs } from '@temporalio/common'
import { calendarSchema, isInCalendar, type ParsedCalendar } from '../dsl/policy/calendar.ts'
import { orElse } from '../dsl/util/attempt.ts'
import type { TemporalConnection } from './connection.ts'
import { Rejected } from './errors.ts'

/** 29 February is the rarest date that a schedule may have. */
const horizonMs = 4 * 366 * 86_400_000

/**
 * Has Temporal parse cron expressions. It only does so for a schedule, so a paused one exists for a moment. Throws
 * `Rejected` if they are invalid, or if no run would ever be admitted.
 */
export async function parseCron(
  { client, namespace, ask }: TemporalConnection,
  cron: readonly string[],
): Promise<ParsedCalendar> {
  const given = cron.map((fields) => `"${fields}"`).join(' and ')
  const scheduleId = `quorate-cron/${randomUUID()}`
  const handle = await ask(() =>
    client.schedule.create({
      scheduleId,
      spec: { cronExpressions: [...cron] },
      action: { type: 'startWorkflow', workflowType: 'none', taskQueue: 'none' },
      state: { paused: true },
    }),
  ).catch((error: unknown) => {
    // Temporal's client throws a TypeError when the server rejects the request as invalid.
    if (!(error instanceof TypeError)) throw error
    throw new Rejected(
      `Temporal rejected ${given}: ${error.message.replace(/\.$/, '')}. Use five fields in UTC, such as "0 3 * * *" for 03:00 every night.`,
    )
  })
  try {
    const { spec, raw } = await ask(() => handle.describe(), 60_000)
    const calendar = calendarSchema.parse({
      zone: spec.timezone || 'UTC',
      intervals: (spec.intervals ?? []).map(({ every, offset }) => ({
        everyMs: every,
        offsetMs: offset,
      })),
      dates: raw.schedule?.spec?.structuredCalendar ?? [],
    })
    const period = { startTime: msToTs(Date.now()), endTime: msToTs(Date.now() + horizonMs) }
    const { startTime: times } = await ask(() =>
      client.workflowService.listScheduleMatchingTimes({ namespace, scheduleId, ...period }),
    )
    if (times.length === 0) throw new Rejected(`No time in the next four years matches ${given}.`)
    if (orElse(() => times.every((time) => isInCalendar(calendar, tsToMs(time))))) return calendar
    throw new Rejected(`Temporal and Node disagree about the time zone ${calendar.zone}. Use UTC.`)
  } finally {
    await ask(() => handle.delete())
  }
}
