import { setTimeout as sleep } from 'node:timers/promises'
import { incidentWorkflow } from '../dsl/program/incident.ts'
import { canonicalText } from '../dsl/util/canonical.ts'
import type { RequestSummary } from '../workflows/contract/ports.ts'
import type { RunStatus } from '../workflows/contract/run-api.ts'
import type { TemporalConnection } from './connection.ts'

/** A slow audit log must not hide a question. */
const readTimeoutMs = 3000

/**
 * Replaces the request that a waiting run claims with the admitted one, because anyone who can write to the namespace
 * can answer a query. `key` is the ID of the run's first execution, and must come from the server.
 */
export async function withAdmittedRequest(
  { readRequest }: TemporalConnection,
  key: string,
  status: RunStatus,
): Promise<RunStatus> {
  const { waiting } = status.view
  const { approval } = waiting ?? {}
  if (!waiting || !approval || approval.request || status.run.runbook === incidentWorkflow) return status
  const { source: _claimed, ...claim } = waiting.requested ?? { source: undefined }
  const claimed = 'runbook' in claim ? claim : undefined
  const requested = await Promise.race([
    readRequest?.(key).then((admitted) => (admitted ? compared(admitted, claimed) : claimed)),
    sleep(readTimeoutMs, undefined, { ref: false }).then(() => Promise.reject(new Error('No response.'))),
  ]).then(
    (read) => read ?? claimed,
    (): RequestSummary | undefined => claimed && { ...claimed, source: 'unreadable' },
  )
  return requested ? { ...status, view: { ...status.view, waiting: { ...waiting, requested } } } : status
}

function compared(admitted: RequestSummary, claimed: RequestSummary | undefined): RequestSummary {
  const [recorded, said] = [admitted, claimed ?? admitted].map(({ runbook, cluster, by, inputs }) =>
    canonicalText({ runbook, cluster, by, inputs }),
  )
  // Only the audit log's copy is redacted.
  const isSame = recorded === said || recorded?.includes('‹redacted') === true
  return { ...admitted, source: isSame ? 'admission' : 'contradicted' }
}
