import type { ActionProgress } from '../../client/run.ts'

interface Sample {
  readonly atMs: number
  readonly done: number
}

/**
 * The rate is averaged over this window. A shorter window would make the rate flicker, and a longer one would hide a
 * slow connection.
 */
const windowMs = 10_000
const shortestMs = 900

/** Returns a function that adds the rate and remaining time to action progress. Both values need several samples. */
export function rateMeter(): (progress: readonly ActionProgress[], now: number) => readonly ActionProgress[] {
  const seen = new Map<string, readonly Sample[]>()
  return (progress, now) => {
    const keys = new Set(progress.map(keyOf))
    for (const key of seen.keys()) if (!keys.has(key)) seen.delete(key)
    return progress.map((current) => {
      const { done } = current
      if (done === undefined) return current
      const key = keyOf(current)
      const samples = withNew(seen.get(key) ?? [], { atMs: now, done })
      seen.set(key, samples)
      return { ...current, ...rateOf(samples, current) }
    })
  }
}

/** Progress with a different text or total belongs to a different task. */
const keyOf = ({ action, attempt, text, total }: ActionProgress): string =>
  JSON.stringify([action, attempt, text, total])

/** Adds a sample if the progress has changed. Heartbeats arrive once a second; polls are more frequent. */
function withNew(samples: readonly Sample[], next: Sample): readonly Sample[] {
  const last = samples.at(-1)
  if (last !== undefined && next.done < last.done) return [next]
  const all = last?.done === next.done ? samples : [...samples, next]
  const young = all.filter(({ atMs }) => next.atMs - atMs <= windowMs)
  return young.length > 1 ? young : all.slice(-2)
}

function rateOf(samples: readonly Sample[], { done = 0, total }: ActionProgress): Partial<ActionProgress> {
  const [first, last] = [samples[0], samples.at(-1)]
  if (first === undefined || last === undefined || last.atMs - first.atMs < shortestMs) return {}
  const perSecond = ((last.done - first.done) * 1000) / (last.atMs - first.atMs)
  if (perSecond <= 0) return {}
  const left = total === undefined || total < done ? {} : { leftMs: ((total - done) * 1000) / perSecond }
  return { perSecond, ...left }
}
