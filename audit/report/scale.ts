/** A period, in milliseconds since the Unix epoch. */
export interface Stretch {
  readonly fromMs: number
  readonly toMs: number
}

/** Maps times to positions on a line. */
export type Scale = ReturnType<typeof scaleOf>

/**
 * Draws everything to scale except long idle periods, such as an overnight wait for an approval. Those would crowd out
 * everything else, so each becomes a fixed-width break.
 */
export function scaleOf(whole: Stretch, busy: readonly Stretch[]) {
  const breaks: Stretch[] = []
  let kept = Math.max(1, whole.toMs - whole.fromMs)
  for (const gap of idleIn(whole, busy).toSorted((a, b) => lengthOf(b) - lengthOf(a))) {
    if (lengthOf(gap) < breakFromMs || lengthOf(gap) < breakFromShare * kept || breaks.length === mostBreaks)
      break
    breaks.push(gap)
    kept = Math.max(1, kept - lengthOf(gap))
  }
  breaks.sort((a, b) => a.fromMs - b.fromMs)
  const room = 100 - breaks.length * breakWidth
  return {
    /** Idle periods that are compressed in the drawing. */
    breaks,
    /** The total time that is drawn to scale. */
    keptMs: kept,
    /** Returns the position in percent. */
    place(ms: number): number {
      const at = Math.min(Math.max(ms, whole.fromMs), whole.toMs)
      let percent = ((at - whole.fromMs) / kept) * room
      for (const gap of breaks) {
        if (gap.fromMs >= at) break
        const into = Math.min(at, gap.toMs) - gap.fromMs
        percent += (into / lengthOf(gap)) * breakWidth - (into / kept) * room
      }
      return Math.min(100, Math.max(0, percent))
    },
  }
}

const breakFromMs = 20_000
/** The minimum length of a break, as a fraction of the time that is still drawn to scale. */
const breakFromShare = 0.25
const mostBreaks = 8
const breakWidth = 6

const lengthOf = ({ fromMs, toMs }: Stretch): number => toMs - fromMs

function idleIn({ fromMs, toMs }: Stretch, busy: readonly Stretch[]): readonly Stretch[] {
  const idle: Stretch[] = []
  let at = fromMs
  for (const stretch of busy.toSorted((a, b) => a.fromMs - b.fromMs)) {
    if (stretch.fromMs > at) idle.push({ fromMs: at, toMs: Math.min(stretch.fromMs, toMs) })
    at = Math.max(at, stretch.toMs)
  }
  return at < toMs ? [...idle, { fromMs: at, toMs }] : idle
}

/** Returns round timestamps for axis labels. `about` is the approximate number to return. */
export function ticksOf({ fromMs, toMs }: Stretch, about: number): readonly number[] {
  const least = Math.max(1, (toMs - fromMs) / about)
  const step = tickSteps.find((one) => one >= least) ?? Math.ceil(least / 86_400_000) * 86_400_000
  const first = Math.ceil(fromMs / step) * step
  const count = Math.max(0, Math.floor((toMs - first) / step) + 1)
  return Array.from({ length: count }, (_, at) => first + at * step)
}

const tickSteps = [
  1,
  2,
  5,
  10,
  20,
  50,
  100,
  200,
  500,
  ...[1, 2, 5, 10, 15, 30].map((seconds) => seconds * 1000),
  ...[1, 2, 5, 10, 15, 30].map((minutes) => minutes * 60_000),
  ...[1, 2, 3, 6, 12].map((hours) => hours * 3_600_000),
  ...[1, 2, 7, 30].map((days) => days * 86_400_000),
]
