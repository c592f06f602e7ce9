import { orElse } from './attempt.ts'
import { didYouMean } from './near.ts'

export const minuteMs = 60_000
export const dayMs = 86_400_000

/** Converts an instant to a zone's local time. Read the result with the UTC methods of `Date`. */
export type WallClock = (ms: number) => number

/** Returns the wall clock of an IANA time zone. Throws for an unknown zone. */
export function wallClockOf(zone: string): WallClock {
  const format = formatOf(zone)
  const offsets = new Map<number, number>()
  return (ms) => {
    const quarter = ms - (ms % quarterMs)
    const offset = offsets.get(quarter) ?? offsetAt(format, quarter)
    offsets.set(quarter, offset)
    return ms + offset
  }
}

/** Zone offsets only change on a UTC quarter-hour boundary (https://data.iana.org/time-zones/tzdb/). */
const quarterMs = 15 * minuteMs

/** Returns the moment of the clock change after `fromMs` and up to `toMs`. No zone has two within a few days. */
export function clockChangeIn(clock: WallClock, fromMs: number, toMs: number): number | undefined {
  const isChanged = (ms: number): boolean => clock(ms) - ms !== clock(fromMs) - fromMs
  if (!isChanged(toMs)) return undefined
  let ms = fromMs - (fromMs % quarterMs)
  while (!isChanged(ms)) ms += quarterMs
  return ms
}

/** `longOffset` is `GMT+02:00`, or `GMT`: https://tc39.es/ecma402/#sec-formatdatetimepattern */
function offsetAt(format: Intl.DateTimeFormat, ms: number): number {
  return parseOffset(/GMT(.*)$/.exec(format.format(ms))?.[1] || 'Z')
}

/** Parses `Z`, `+02:00` or `-0330` to milliseconds. */
export function parseOffset(text: string): number {
  const [, sign = '+', hours = 0, minutes = 0] = /^([+-])(\d\d):?(\d\d)/.exec(text) ?? []
  return (sign === '-' ? -1 : 1) * (Number(hours) * 60 + Number(minutes)) * minuteMs
}

/**
 * Rejects abbreviations even though `Intl` accepts some: its `BST` is Bangladesh, and its `EST` has no daylight saving.
 */
function formatOf(zone: string): Intl.DateTimeFormat {
  const create = () => new Intl.DateTimeFormat('en-US', { timeZone: zone, timeZoneName: 'longOffset' })
  const format = zone === 'UTC' || zone.includes('/') ? orElse(create) : undefined
  if (format !== undefined) return format
  const known = Intl.supportedValuesOf('timeZone')
  const city = known.find((name) => name.toLowerCase().endsWith(`/${zone.toLowerCase()}`))
  const hint = didYouMean(city ?? zone, known) ?? 'Use UTC or a zone name such as Europe/Berlin.'
  throw new Error(`Unknown time zone ${JSON.stringify(zone.slice(0, 60))}. ${hint}`)
}
