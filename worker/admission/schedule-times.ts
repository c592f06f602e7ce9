import { Cron } from 'croner'
import type { SignedSchedule } from '../../dsl/policy/signed.ts'
import { isInCalendar, isOnInterval } from '../../dsl/policy/calendar.ts'

/** How late a scheduled run can start. Quorate's schedules have a catch-up window of one hour. */
const latestMs = 65 * 60_000

/**
 * True if a schedule was due for this workflow shortly before it started. Temporal appends the due time to the ID
 * (https://docs.temporal.io/schedule#action).
 */
export function isDue(
  { name, everyMs, cron = [], calendar }: SignedSchedule,
  workflowId: string,
  startedMs: number,
): boolean {
  const time = workflowId.startsWith(`${name}-`) ? workflowId.slice(name.length + 1) : ''
  const dueMs = /^\d{4}-\d\d-\d\dT\d\d:\d\d:\d\dZ$/.test(time) ? Date.parse(time) : NaN
  if (!(startedMs >= dueMs && startedMs - dueMs < latestMs)) return false
  if (everyMs !== undefined && isOnInterval(everyMs, dueMs)) return true
  if (calendar) return isInCalendar(calendar, dueMs)
  // Only schedules from 0.3.0 need a second parser. `quorate doctor` reports those that it misreads.
  return cron.some((fields) => {
    try {
      return (
        new Cron(fields, { timezone: 'UTC', domAndDow: true }).nextRun(new Date(dueMs - 1000))?.getTime() ===
        dueMs
      )
    } catch {
      return false
    }
  })
}
