/** Durations in Go's notation, such as `1h30m` or `100ms`. Source: Go's `time.ParseDuration`. */

const units: ReadonlyMap<string | undefined, number> = new Map([
  // The largest unit comes first.
  ['h', 3.6e12],
  ['m', 6e10],
  ['s', 1e9],
  ['ms', 1e6],
  ['us', 1e3],
  ['µs', 1e3],
  ['ns', 1],
])

/** Parses a duration into whole nanoseconds. Returns `undefined` if it is invalid. */
export function nanoseconds(text: string): number | undefined {
  if (text === '0') return 0
  if (!/^(?:\d+(?:\.\d+)?(?:h|ms|m|s|us|µs|ns))+$/.test(text)) return undefined
  const parts = text.matchAll(/(\d+(?:\.\d+)?)(ms|us|µs|ns|h|m|s)/g)
  const sum = [...parts].reduce((total, [, count, unit]) => total + Number(count) * (units.get(unit) ?? 1), 0)
  const whole = Math.round(sum)
  return Number.isSafeInteger(whole) ? whole : undefined
}

/** Formats a duration in the largest unit that gives a whole number. */
export function goDurationText(ns: number): string {
  if (ns === 0) return '0s'
  const [unit = 'ns', factor = 1] = [...units].find(([, size]) => ns % size === 0) ?? []
  return `${ns / factor}${unit}`
}
