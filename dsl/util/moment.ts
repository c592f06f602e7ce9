import { clockChangeIn, dayMs, minuteMs, parseOffset, wallClockOf } from './time-zone.ts'

const shape =
  /^(2\d{3}-\d\d-\d\d)[T ](\d\d:\d\d)(?::(\d\d)(?:\.(\d{1,9}))?)? ?(Z|[+-](?:0\d|1[0-4]):?[0-5]\d)?$/

/**
 * Parses a date and time to Unix milliseconds. Uses the offset in the string, or `zone` if the string has no offset.
 * Throws if the string does not identify exactly one instant.
 */
export function parseMoment(text: string, zone?: string): number {
  const quoted = JSON.stringify(text.slice(0, 60))
  const [, date, time, seconds = '00', fraction = '0', offset] = shape.exec(text) ?? []
  const written = `${date}T${time}:${seconds}.${fraction.padEnd(3, '0').slice(0, 3)}Z`
  const shownMs = Date.parse(written)
  // `Date.parse` rolls 30 February over into March.
  if (Number.isNaN(shownMs) || new Date(shownMs).toISOString() !== written)
    throw new Error(`${quoted} is not a valid date and time. Use the format 2027-03-01T02:00Z.`)
  const clock = zone === undefined ? undefined : wallClockOf(zone)
  if (offset !== undefined) return shownMs - parseOffset(offset)
  if (clock === undefined)
    throw new Error(`${quoted} has no time zone. Append Z for UTC, or an offset such as +01:00.`)
  const offsets = new Set([shownMs - dayMs, shownMs + dayMs].map((ms) => clock(ms) - ms))
  const [moment, second] = [...offsets].map((one) => shownMs - one).filter((ms) => clock(ms) === shownMs)
  if (moment !== undefined && second === undefined) return moment
  const how = moment === undefined ? 'does not occur' : 'occurs twice'
  throw new Error(`${quoted} ${how} in ${zone} because of a clock change. Append an offset such as +01:00.`)
}

/**
 * Like `parseMoment`, but also accepts a date without a time, which stands for the start or the end of that day in
 * `zone`. A day ends when the next one starts.
 */
export function parseDayOrMoment(text: string, edge: 'start' | 'end', zone?: string): number {
  if (!/^2\d{3}-\d\d-\d\d$/.test(text)) return parseMoment(text, zone)
  const dateMs = Date.parse(text)
  if (Number.isNaN(dateMs) || !new Date(dateMs).toISOString().startsWith(text))
    throw new Error(`"${text}" is not a valid date. Use the format 2027-03-01.`)
  if (zone === undefined) throw new Error(`"${text}" has no time zone. Add "zone", such as Europe/Berlin.`)
  const clock = wallClockOf(zone)
  const midnightMs = dateMs + (edge === 'end' ? dayMs : 0)
  // Some zones, such as America/Santiago, change their clocks at midnight.
  const [before, after] = [midnightMs - dayMs, midnightMs + dayMs]
  const candidates = [before, after].map((ms) => midnightMs - (clock(ms) - ms))
  return Math.min(
    ...[...candidates, clockChangeIn(clock, before, after) ?? after].filter((ms) => clock(ms) >= midnightMs),
  )
}

/** Formats a moment for `parseMoment`, in a zone's local time: `2027-01-16T02:00+01:00`. */
export function offsetMomentText(ms: number, zone: string): string {
  const shownMs = wallClockOf(zone)(ms)
  const offset = new Date(Math.abs(shownMs - ms)).toISOString().slice(11, 16)
  return `${dateAndTime(shownMs)}${shownMs === ms ? 'Z' : `${shownMs < ms ? '-' : '+'}${offset}`}`
}

/** Formats a moment for a sentence: `Sat 2027-01-16 at 02:00 Europe/Berlin`. */
export function localMomentText(ms: number, zone: string): string {
  const shownMs = wallClockOf(zone)(ms)
  return `${new Date(shownMs).toUTCString().slice(0, 3)} ${dateAndTime(shownMs).replace('T', ' at ')} ${zone}`
}

const dateAndTime = (shownMs: number): string =>
  new Date(shownMs).toISOString().slice(0, shownMs % minuteMs === 0 ? 16 : shownMs % 1000 === 0 ? 19 : 23)
