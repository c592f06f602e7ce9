import { messageOf } from './text.ts'

/** Returns the result of `work`, or `fallback` if it throws. */
export function orElse<Value, Fallback>(work: () => Value, fallback: Fallback): Value | Fallback {
  try {
    return work()
  } catch {
    return fallback
  }
}

/** Returns the message of the error that `work` throws, or undefined if it succeeds. */
export function errorOf(work: () => unknown): string | undefined {
  try {
    work()
    return undefined
  } catch (error) {
    return messageOf(error)
  }
}
