import type { Place } from '../program/program.ts'

/** An error or warning at a position in a file. */
export interface Problem {
  /** Stable identifier that programs can match on, such as `UNKNOWN_ACTION`. */
  readonly code: string
  readonly file: string
  readonly from: Place
  /** One past the last character. */
  readonly to: Place
  /** What is wrong, as a sentence. */
  readonly message: string
  /** How to fix it, as a sentence. */
  readonly hint?: string
}

/** The value parsed from a file, or all problems found in the file. */
export type Checked<Value> =
  | { readonly ok: true; readonly value: Value; readonly warnings?: readonly Problem[] }
  | { readonly ok: false; readonly problems: readonly Problem[] }
