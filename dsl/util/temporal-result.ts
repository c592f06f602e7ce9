import { recordOf } from './json.ts'

/** The part of a Temporal workflow handle that is needed here. This directory cannot import the SDK. */
interface Handle<Result> {
  result(): Promise<Result>
  describe(): Promise<unknown>
}

/** A gRPC status code. */
const DEADLINE_EXCEEDED = 4

/**
 * Waits for the result of a workflow, even if Temporal stalls. Temporal fails a long poll after 30 s (`DefaultTimeout`
 * in the server's client/history/client.go), and the SDK does not retry that (`retryableCodes` in grpc-retry.ts).
 */
export async function waitForResult<Result>(handle: Handle<Result>): Promise<Result> {
  for (;;) {
    try {
      return await handle.result()
    } catch (error) {
      if (!isDeadlineError(error)) throw error
      // This throws if it was the caller's own deadline that expired.
      await handle.describe()
    }
  }
}

const isDeadlineError = (error: unknown): boolean =>
  recordOf(recordOf(error)['cause'])['code'] === DEADLINE_EXCEEDED
