import { ActivityFailure } from '@temporalio/common'
import { condition, scheduleActivity } from '@temporalio/workflow'
import { decisionText } from '../../dsl/policy/decision-names.ts'
import type { EvidenceRequest } from '../contract/run-api.ts'
import type { EvidenceEntry } from '../contract/evidence-entry.ts'
import { rowText } from './announce.ts'
import type { RunSession } from './run-session.ts'

/**
 * Writes entries to the audit log. Retries are limited so that an unwritable audit log does not block the run. The
 * entries are also in the run's history.
 */
const write = (request: EvidenceRequest): Promise<void> =>
  scheduleActivity('quorate.evidence', [request], {
    startToCloseTimeout: '30s',
    summary: rowText(request.entries.map(entryText).join('; ')),
    retry: { initialInterval: '500ms', maximumInterval: '5s', maximumAttempts: 20 },
  })

/** Labels an entry's timeline row. The label flags refusals, because the Temporal UI shows all updates the same way. */
function entryText(entry: EvidenceEntry): string {
  if (entry.kind === 'asked')
    return `question ${entry.ask}: ${entry.what === 'approval' || entry.what === 'value' ? entry.summary : entry.message}`
  if (entry.kind !== 'decision') return entry.kind === 'expired' ? entry.message : 'cancel requested'
  const { decision, value, by, why } = entry
  const text = `${decisionText(decision, value)} by ${by}`
  return why === undefined ? text : `REFUSED: ${text}. ${why}`
}

/** Writes questions and decisions to the audit log while the run is in progress. */
export async function keepEvidence(session: RunSession): Promise<void> {
  if (session.loaded?.evidence !== true) return
  const { id, key } = session.identity
  for (;;) {
    await condition(() => !session.written)
    const entries = session.journal.unwritten
    try {
      await write({ run: id, key, entries })
    } catch (error) {
      if (!(error instanceof ActivityFailure)) throw error
    }
    session.journal.wrote(entries.at(-1)?.number ?? 0)
  }
}
