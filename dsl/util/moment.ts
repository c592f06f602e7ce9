import { dayMs, parseOffset, wallClockOf } from './time-zone.ts'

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
