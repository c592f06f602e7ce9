import { durationText } from '../util/duration.ts'
import { parseMoment } from '../util/moment.ts'
import { isoTime } from '../util/text.ts'
import { dayMs, minuteMs } from '../util/time-zone.ts'

/** The time of a run that is approved now and starts later. */

const furthestStartMs = 30 * dayMs

/** A run that cannot start within this long after its time asks again. */
export const startGraceMs = 15 * minuteMs

const startTimeExamples = '2027-03-01T02:00Z or "2027-03-01 02:00 Europe/Berlin"'

/**
 * Parses a date and time with an offset or the name of a time zone. Throws if it is invalid, has passed or is too far
 * ahead. A workflow must not call it, because the rules of time zones change.
 */
export function parseStartTime(text: string, nowMs: number): number {
  const written = text.trim().replace(/(?<=\d[T ])(?=\d:)/, '0')
  const [, moment, zone] = /^(\d\S+[T ][\d:.]+)(?: +([A-Za-z]\S+)| ?(?:Z|[+-][\d:]+))$/.exec(written) ?? []
  if (moment === undefined)
    throw new Error(
      `${JSON.stringify(text.slice(0, 60))} is not a date and time with a time zone. Write it like ${startTimeExamples}.`,
    )
  const atMs = zone === undefined ? parseMoment(written) : parseMoment(moment, zone)
  if (atMs < nowMs - minuteMs)
    throw new Error(`${isoTime(atMs)} has passed: it is now ${isoTime(nowMs)}. Choose a later time.`)
  if (atMs > nowMs + furthestStartMs)
    throw new Error(
      `${isoTime(atMs)} is more than ${durationText(furthestStartMs)} ahead. Choose a time before ${isoTime(nowMs + furthestStartMs)}.`,
    )
  return atMs
}

/** A start time as the requester wrote it, and in milliseconds since 1970. */
export type StartTime = { readonly text: string; readonly atMs: number }

/** `2027-03-01T01:00:00Z (2027-03-01 02:00 Europe/Berlin)` */
export const startTimeText = ({ text, atMs }: StartTime): string =>
  /(\dZ| Z| UTC)$/.test(text) ? isoTime(atMs) : `${isoTime(atMs)} (${text})`
