import { didYouMean } from './near.ts'

export const minuteMs = 60_000
export const dayMs = 86_400_000

/** Returns what the clocks of a zone show at a moment. The result is read with the UTC methods of `Date`. */
export type WallClock = (ms: number) => number

/** The clock of a zone of the IANA database. Throws for an unknown zone. */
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

/** Zones change their offset only at a full quarter of an hour in UTC (https://data.iana.org/time-zones/tzdb/). */
const quarterMs = 15 * minuteMs

/** `longOffset` is `GMT+02:00`, or `GMT`: https://tc39.es/ecma402/#sec-formatdatetimepattern */
function offsetAt(format: Intl.DateTimeFormat, ms: number): number {
  return parseOffset(/GMT(.*)$/.exec(format.format(ms))?.[1] || 'Z')
}

/** `Z`, `+02:00` or `-0330`, in milliseconds. */
export function parseOffset(text: string): number {
  const [, sign = '+', hours = 0, minutes = 0] = /^([+-])(\d\d):?(\d\d)/.exec(text) ?? []
  return (sign === '-' ? -1 : 1) * (Number(hours) * 60 + Number(minutes)) * minuteMs
}

/** Abbreviations are refused, although `Intl` takes some: its `BST` is Bangladesh, and its `EST` has no summer. */
function formatOf(zone: string): Intl.DateTimeFormat {
  try {
    if (zone === 'UTC' || zone.includes('/'))
      return new Intl.DateTimeFormat('en-US', { timeZone: zone, timeZoneName: 'longOffset' })
  } catch {
    // An unknown name gets the same message.
  }
  const known = Intl.supportedValuesOf('timeZone')
  const city = known.find((name) => name.toLowerCase().endsWith(`/${zone.toLowerCase()}`))
  const hint = didYouMean(city ?? zone, known) ?? 'Write UTC, or a name such as Europe/Berlin.'
  throw new Error(`There is no time zone ${JSON.stringify(zone.slice(0, 60))}. ${hint}`)
}
