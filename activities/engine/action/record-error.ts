import { messageOf } from '../../../dsl/util/text.ts'

/** Thrown when the audit log cannot be written. The attempt must then stop. */
export class RecordError extends Error {
  override readonly name = 'RecordError'
  /** True if the attempt may already have changed something. */
  readonly touched: boolean

  constructor(cause: unknown, touched: boolean) {
    super(`The audit log cannot be written: ${whyOf(cause)}`, { cause })
    this.touched = touched
  }
}

/** Returns an error's message without the trailing period, for use inside a sentence. */
export const whyOf = (cause: unknown): string => messageOf(cause).trim().replace(/\.$/, '')
