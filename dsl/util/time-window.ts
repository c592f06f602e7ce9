import { clockChangeIn, dayMs, minuteMs, type WallClock } from './time-zone.ts'

/** A time range that recurs on certain weekdays. A window that spans midnight belongs to the day on which it opens. */
export interface TimeWindow {
  /** Sunday is 0. */
  readonly days: ReadonlySet<number>
  /** Milliseconds since the start of the day on which the window opens. */
  readonly opensMs: number
  readonly closesMs: number
}

/** A period during which a run can proceed, in Unix milliseconds. Open-ended if `toMs` is absent. */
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
      `${JSON.stringify(text.slice(0, 60))} is not a valid time window. Use a format such as 02:00-04:00, Sat,Sun 00:00-24:00 or Mon-Fri 22:00-06:00.`,
    )
  const [opensMs, closesMs] = [timeOfDay(opens), timeOfDay(closes)]
  return { days: new Set(ranges.flat()), opensMs, closesMs: closesMs + (closesMs < opensMs ? dayMs : 0) }
}

/** Expands `sat` or `fri-mon` to day numbers. Returns an empty list if the range is invalid. */
function daysIn(range: string): readonly number[] {
  const [first = -1, last = first, ...more] = range.split('-').map((name) => dayNames.indexOf(name))
  if (first < 0 || last < 0 || more.length > 0) return []
  return Array.from({ length: ((last - first + 7) % 7) + 1 }, (_, index) => (first + index) % 7)
}

const timeOfDay = (text: string): number => (Number(text.slice(0, 2)) * 60 + Number(text.slice(3))) * minuteMs

/** Searches go over two weeks ahead, because a clock change can skip one occurrence of a weekly window. */
export const windowSearchMs = 15 * dayMs

/** Returns the opening that includes `nowMs`, or the next one. */
export function nextOpening(window: TimeWindow, clock: WallClock, nowMs: number): Opening {
  const fromMs = firstMoment('open', [window], clock, nowMs)
  if (fromMs === undefined) throw new Error('The window does not open within 15 days.')
  const toMs = firstMoment('closed', [window], clock, fromMs)
  return { fromMs, ...(toMs !== undefined && { toMs }) }
}

/**
 * Returns the first moment from `fromMs` on at which any of the windows is open, or all are closed. A window is open
 * whenever the local time is within it, so an hour skipped by a clock change is lost and a repeated hour counts twice.
 */
export function firstMoment(
  state: 'open' | 'closed',
  windows: readonly TimeWindow[],
  clock: WallClock,
  fromMs: number,
): number | undefined {
  const edges = windows.flatMap(({ opensMs, closesMs }) => [opensMs, closesMs % dayMs])
  for (let ms = fromMs; ms <= fromMs + windowSearchMs;) {
    const shownMs = clock(ms)
    if (windows.some((window) => isOpen(window, shownMs)) === (state === 'open')) return ms
    const timeMs = shownMs % dayMs
    const edgeMs = ms + Math.min(dayMs, ...edges.map((edge) => (edge - timeMs + dayMs) % dayMs || dayMs))
    ms = clockChangeIn(clock, ms, edgeMs) ?? edgeMs
  }
  return undefined
}

function isOpen({ days, opensMs, closesMs }: TimeWindow, shownMs: number): boolean {
  const today = Math.floor(shownMs / dayMs)
  return [today, today - 1].some((day) => {
    const sinceMs = shownMs - day * dayMs
    // 1 January 1970 was a Thursday.
    return days.has((day + 4) % 7) && sinceMs >= opensMs && sinceMs < closesMs
  })
}
