import { z } from 'zod'

const range = z.object({
  start: z.number().default(0),
  end: z.number().default(0),
  step: z.number().default(0),
})
const ranges = z.array(range).default([])

/**
 * The times of a schedule, as Temporal parsed them. Source: `ScheduleSpec` in
 * https://github.com/temporalio/api/blob/master/temporal/api/schedule/v1/message.proto.
 */
export const calendarSchema = z.object({
  zone: z.string(),
  intervals: z.array(z.object({ everyMs: z.number(), offsetMs: z.number().default(0) })),
  dates: z.array(
    z.object({
      second: ranges,
      minute: ranges,
      hour: ranges,
      dayOfMonth: ranges,
      month: ranges,
      year: ranges,
      dayOfWeek: ranges,
    }),
  ),
})

export type ParsedCalendar = z.output<typeof calendarSchema>

/** Intervals are aligned to the Unix epoch, and run IDs have whole seconds. */
export const isOnInterval = (everyMs: number, atMs: number): boolean =>
  Math.ceil(atMs / everyMs) * everyMs - atMs < 1000

/** Throws `RangeError` for an unknown time zone. */
export function isInCalendar({ zone, intervals, dates }: ParsedCalendar, atMs: number): boolean {
  if (intervals.some(({ everyMs, offsetMs }) => isOnInterval(everyMs, atMs - offsetMs))) return true
  const local = wallClock(zone, atMs)
  return dates.some(
    (date) =>
      includes(date.second, local.getUTCSeconds()) &&
      includes(date.minute, local.getUTCMinutes()) &&
      includes(date.hour, local.getUTCHours()) &&
      includes(date.dayOfMonth, local.getUTCDate()) &&
      includes(date.month, local.getUTCMonth() + 1) &&
      includes(date.dayOfWeek, local.getUTCDay()) &&
      (date.year.length === 0 || includes(date.year, local.getUTCFullYear())),
  )
}

const includes = (some: z.output<typeof ranges>, value: number): boolean =>
  some.some(
    ({ start, end, step }) =>
      value >= start && value <= Math.max(start, end) && (value - start) % (step || 1) === 0,
  )

/** Returns a date whose UTC fields are the time in the zone. */
function wallClock(timeZone: string, atMs: number): Date {
  const written = new Intl.DateTimeFormat('en', { timeZone, timeZoneName: 'longOffset' }).format(atMs)
  const [, sign, hours = 0, minutes = 0] = /GMT(.)(\d\d):(\d\d)/.exec(written) ?? []
  return new Date(atMs + (sign === '+' ? 60_000 : -60_000) * (Number(hours) * 60 + Number(minutes)))
}
