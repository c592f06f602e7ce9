import { messageOf } from '../../../dsl/util/text.ts'

/** The record cannot be written, so the attempt must stop. */
export class RecordError extends Error {
  override readonly name = 'RecordError'
  /** True if the attempt may have changed something before. */
  readonly touched: boolean

  constructor(cause: unknown, touched: boolean) {
    super(`The record cannot be written: ${whyOf(cause)}`, { cause })
    this.touched = touched
  }
}

/** Returns the message of an error without its full stop, to be used inside a sentence. */
export const whyOf = (cause: unknown): string => messageOf(cause).trim().replace(/\.$/, '')
