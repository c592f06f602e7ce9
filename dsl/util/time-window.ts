import { dayMs, minuteMs, type WallClock } from './time-zone.ts'

/** Hours that recur on some days of the week. A window over midnight belongs to the day on which it opens. */
export interface TimeWindow {
  /** Sunday is 0. */
  readonly days: ReadonlySet<number>
  /** Milliseconds since the midnight of such a day. */
  readonly opensMs: number
  readonly closesMs: number
}

/** The time in which a run may go on, in milliseconds since 1970. Without `toMs` it does not end. */
export interface Opening {
  readonly fromMs: number
  readonly toMs?: number
}

const dayNames = ['sun', 'mon', 'tue', 'wed', 'thu', 'fri', 'sat']
const shape = /^(?:([a-z, -]{3,60}) )?((?:[01]\d|2[0-3]):[0-5]\d)-((?:[01]\d|2[0-3]):[0-5]\d|24:00)$/

/** Parses `02:00-04:00`, `Sat,Sun 02:00-04:00` or `Mon-Fri 22:00-06:00`. Throws for anything else. */
export function parseWindow(text: string): TimeWindow {
  const [, named = 'sun-sat', opens = '', closes = ''] = shape.exec(text.toLowerCase()) ?? []
  const ranges = named.split(/[, ]+/).map(daysIn)
  if (opens === closes || ranges.some((range) => range.length === 0))
    throw new Error(
      `${JSON.stringify(text.slice(0, 60))} is not a window. Write it as 02:00-04:00, Sat,Sun 00:00-24:00 or Mon-Fri 22:00-06:00.`,
    )
  const [opensMs, closesMs] = [timeOfDay(opens), timeOfDay(closes)]
  return { days: new Set(ranges.flat()), opensMs, closesMs: closesMs + (closesMs < opensMs ? dayMs : 0) }
}

/** The days of `sat` or `fri-mon`. None if it is invalid. */
function daysIn(range: string): readonly number[] {
  const [first = -1, last = first, ...more] = range.split('-').map((name) => dayNames.indexOf(name))
  if (first < 0 || last < 0 || more.length > 0) return []
  return Array.from({ length: ((last - first + 7) % 7) + 1 }, (_, index) => (first + index) % 7)
}

const timeOfDay = (text: string): number => (Number(text.slice(0, 2)) * 60 + Number(text.slice(3))) * minuteMs

/** A change of the clocks can skip a weekly window once. */
const farthestMs = 15 * dayMs

/**
 * The opening that includes `nowMs`, or else the next one. A window is open whenever the clocks show a time in it, so
 * an hour that they skip is lost, and an hour that they repeat counts twice.
 */
export function nextOpening(window: TimeWindow, clock: WallClock, nowMs: number): Opening {
  const firstMinute = (fromMs: number, open: boolean): number | undefined => {
    for (let ms = fromMs - (fromMs % minuteMs); ms <= fromMs + farthestMs; ms += minuteMs)
      if (isOpen(window, clock(ms)) === open) return Math.max(ms, fromMs)
    return undefined
  }
  const fromMs = firstMinute(nowMs, true)
  if (fromMs === undefined) throw new Error('The window does not open within 15 days.')
  const toMs = firstMinute(fromMs, false)
  return { fromMs, ...(toMs !== undefined && { toMs }) }
}

function isOpen({ days, opensMs, closesMs }: TimeWindow, shownMs: number): boolean {
  const today = Math.floor(shownMs / dayMs)
  return [today, today - 1].some((day) => {
    const sinceMs = shownMs - day * dayMs
    // 1 January 1970 was a Thursday.
    return days.has((day + 4) % 7) && sinceMs >= opensMs && sinceMs < closesMs
  })
}
