import { isRecord } from './json.ts'

/** How long a run waits for an unavailable audit log before it asks for a decision. */
export const auditWaitMs = 5 * 60_000

/** The code of a step that gave up waiting, and the failure type of an activity that Temporal retries meanwhile. */
export const auditOutageCode = 'audit-log-unavailable'

/** An error of the audit log that can clear without a change to the request. */
export interface Outage {
  readonly isOutage: true
  readonly message: string
}

/** Returns the audit log outage that caused an error, if any. */
export function outageIn(error: unknown): Outage | undefined {
  for (let at = error; isRecord(at); at = at['cause'])
    if (at['isOutage'] === true) return { isOutage: true, message: String(at['message']) }
  return undefined
}
