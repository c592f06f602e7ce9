import { durationHint, parseDuration } from '../dsl/util/duration.ts'
import { type Flags, UsageError } from './command.ts'

/** Returns the value of `--limit`. Throws `UsageError` unless it is a positive integer. */
export function limitOf(flags: Flags, preset: number): number {
  const limit = Number(flags.text('limit') ?? preset)
  if (Number.isInteger(limit) && limit > 0) return limit
  throw new UsageError('--limit must be a positive integer.')
}

/** Parses a duration into milliseconds. On failure, throws a `UsageError` that cites the flag or variable `name`. */
export function durationOf(name: string, text: string): number {
  const ms = parseDuration(text)
  if (ms !== undefined) return ms
  throw new UsageError(`${name} is "${text}". ${durationHint(text)}`)
}

/** Parses a positive duration into milliseconds. Throws a `UsageError` that mentions `name`. */
export function positiveDurationOf(name: string, text: string): number {
  const ms = durationOf(name, text)
  if (ms > 0) return ms
  throw new UsageError(`${name} is "${text}", but must be greater than 0.`)
}

/**
 * Parses a date (`2026-11-22`), a time (`2026-11-22T03:00Z`) or an age (`30d`) into milliseconds since the epoch.
 * Throws `UsageError`.
 */
export function momentOf(flag: string, text: string | undefined, nowMs = Date.now()): number | undefined {
  if (text === undefined) return undefined
  const ageMs = parseDuration(text)
  if (ageMs !== undefined) return nowMs - ageMs
  // Without a time zone, `Date.parse` would assume local time.
  const zone = /[T ][\d:.]+$/.test(text) ? 'Z' : ''
  const ms = /^\d{4}-\d\d-\d\d/.test(text) ? Date.parse(`${text}${zone}`) : NaN
  if (Number.isFinite(ms)) return ms
  throw new UsageError(`--${flag} is "${text}", but must be a date (2026-11-22), a UTC time or an age (30d).`)
}
