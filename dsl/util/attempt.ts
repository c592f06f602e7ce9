import { messageOf } from './text.ts'

/** Returns the result of `work`, or `fallback` if it throws. */
export function orElse<Value>(work: () => Value): Value | undefined
export function orElse<Value, Fallback>(work: () => Value, fallback: Fallback): Value | Fallback
export function orElse(work: () => unknown, fallback?: unknown): unknown {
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

/** Calls `use` with a resource, then closes the resource, even if `use` throws. */
export async function closeAfter<Resource extends { close(): Promise<void> | void }, Result>(
  resource: Resource,
  use: (resource: Resource) => Promise<Result>,
): Promise<Result> {
  try {
    return await use(resource)
  } finally {
    await resource.close()
  }
}
