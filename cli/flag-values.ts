import { durationHint, parseDuration } from '../dsl/util/duration.ts'
import { type Flags, UsageError } from './command.ts'

/** Creates the error for an invalid value of the flag or variable `name`. */
export const invalidValue = (name: string, text: string, expected: string): UsageError =>
  new UsageError(`Invalid ${name} value "${text}": expected ${expected}.`)

/** Returns `text` if it is one of the choices. Throws `UsageError`. */
export function choiceOf<const Choice extends string>(
  name: string,
  text: string,
  choices: readonly Choice[],
): Choice {
  const choice = choices.find((one) => one === text)
  if (choice !== undefined) return choice
  throw invalidValue(name, text, choices.length === 2 ? choices.join(' or ') : `one of ${choices.join(', ')}`)
}

/** Parses an integer from `least` to `most`. Throws `UsageError`. */
export function integerOf(name: string, text: string, least: number, most: number): number {
  const number = Number(text)
  if (Number.isInteger(number) && number >= least && number <= most) return number
  throw invalidValue(name, text, `a number from ${least} to ${most}`)
}

/** Returns the value of `--limit`. Throws `UsageError` unless it is a positive integer. */
export function limitOf(flags: Flags, preset: number): number {
  const limit = Number(flags.text('limit') ?? preset)
  if (Number.isInteger(limit) && limit > 0) return limit
  throw new UsageError('--limit must be a positive integer.')
}

/** Parses a duration into milliseconds. On failure, throws a `UsageError` that cites the flag or variable `name`. */
export function parseDurationFlag(name: string, text: string): number {
  const ms = parseDuration(text)
  if (ms !== undefined) return ms
  throw new UsageError(`${name} is "${text}". ${durationHint(text)}`)
}

/** Parses a positive duration into milliseconds. Throws a `UsageError` that mentions `name`. */
export function positiveDurationOf(name: string, text: string): number {
  const ms = parseDurationFlag(name, text)
  if (ms > 0) return ms
  throw new UsageError(`${name} is "${text}", but must be greater than 0.`)
}

/**
 * Parses a date (`2026-11-22`), a time (`2026-11-22T03:00Z`) or an age (`30d`) into milliseconds since the epoch.
 * Throws `UsageError`.
 */
export function parseTimeFlag(flag: string, text: string | undefined): number | undefined {
  if (text === undefined) return undefined
  const ageMs = parseDuration(text)
  if (ageMs !== undefined) return Date.now() - ageMs
  // Without a time zone, `Date.parse` would assume local time.
  const zone = /[T ][\d:.]+$/.test(text) ? 'Z' : ''
  const ms = /^\d{4}-\d\d-\d\d/.test(text) ? Date.parse(`${text}${zone}`) : NaN
  if (Number.isFinite(ms)) return ms
  throw new UsageError(`--${flag} is "${text}", but must be a date (2026-11-22), a UTC time or an age (30d).`)
}
