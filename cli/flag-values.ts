import { durationHint, parseDuration } from '../dsl/util/duration.ts'
import { type Flags, UsageError } from './command.ts'

/** Returns the value of `--limit`. Throws `UsageError` unless it is a whole number above 0. */
export function limitOf(flags: Flags, preset: number): number {
  const limit = Number(flags.text('limit') ?? preset)
  if (Number.isInteger(limit) && limit > 0) return limit
  throw new UsageError('--limit needs a whole number above 0.')
}

/** Returns a duration in milliseconds. Throws `UsageError` with `name`, the flag or variable that contains it. */
export function durationOf(name: string, text: string): number {
  const ms = parseDuration(text)
  if (ms !== undefined) return ms
  throw new UsageError(`${name} is "${text}". ${durationHint(text)}`)
}

/** Returns a duration above 0 in milliseconds. Throws `UsageError` with `name`. */
export function positiveDurationOf(name: string, text: string): number {
  const ms = durationOf(name, text)
  if (ms > 0) return ms
  throw new UsageError(`${name} is "${text}", but must be longer than 0.`)
}

/**
 * Returns the time that a person wrote, in milliseconds since 1970. The text is a day (`2026-11-22`), a time
 * (`2026-11-22T03:00Z`) or an age (`30d`). Throws `UsageError`.
 */
export function momentOf(flag: string, text: string | undefined, nowMs = Date.now()): number | undefined {
  if (text === undefined) return undefined
  const ageMs = parseDuration(text)
  if (ageMs !== undefined) return nowMs - ageMs
  // Without a zone, `Date.parse` takes a time of day as local time.
  const zone = /[T ][\d:.]+$/.test(text) ? 'Z' : ''
  const ms = /^\d{4}-\d\d-\d\d/.test(text) ? Date.parse(`${text}${zone}`) : NaN
  if (Number.isFinite(ms)) return ms
  throw new UsageError(`--${flag} is "${text}": write a day (2026-11-22), a time in UTC or an age (30d).`)
}
