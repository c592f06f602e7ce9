import type { Played } from './story/play.ts'
import type { Story } from './story/story.ts'

/** The messages between launch.mjs and a thread. */

/** Replaces text that occurs exactly once in a file of the product. */
export interface Patch {
  readonly file: string
  readonly find: string
  readonly replace: string
}

export interface Series {
  readonly seeds: readonly number[]
  /** Changes the product for this series only. */
  readonly patches?: readonly Patch[]
  /** Ends at the first failure. */
  readonly stopsEarly?: boolean
  /** Returns each story and its course, not only the failures. */
  readonly tells?: boolean
  /** Failures to shrink, each from its first seed. */
  readonly shrinks?: readonly Failure[]
}

export interface Failure {
  /** The rule and the cause. */
  readonly signature: string
  /** The one with the shortest story comes first. */
  readonly seeds: readonly number[]
  /** The story of the first seed, with the judge's verdict as the last line. */
  readonly lines: readonly string[]
}

export interface Outcome {
  readonly played: number
  readonly failures: readonly Failure[]
  /** By topic and name. */
  readonly reached: Readonly<Record<string, Readonly<Record<string, number>>>>
  readonly told: readonly (Played & { readonly story: Story })[]
}

/** Returns the failures, each with its story and the command that replays it, or "". */
export const failuresOf = ({ failures }: Outcome): string =>
  failures
    .flatMap(({ signature, seeds, lines }) => [
      `${signature}. Replay: npm run simulate -- --seed ${seeds[0]}`,
      ...lines,
    ])
    .join('\n')
