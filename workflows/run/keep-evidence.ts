import { ActivityFailure } from '@temporalio/common'
import { condition, scheduleActivity } from '@temporalio/workflow'
import { decisionText } from '../../dsl/policy/decision-names.ts'
import type { EvidenceRequest, LoadedRun } from '../contract/run-api.ts'
import type { EvidenceEntry } from '../contract/evidence-entry.ts'
import { rowText } from './announce.ts'
import type { RunSession } from './run-session.ts'

/** Retries are limited: a record that cannot be written must not block the run. Its history has the entries too. */
const write = (request: EvidenceRequest): Promise<void> =>
  scheduleActivity('quorate.evidence', [request], {
    startToCloseTimeout: '30s',
    summary: rowText(request.entries.map(entryText).join('; ')),
    retry: { initialInterval: '500ms', maximumInterval: '5s', maximumAttempts: 20 },
  })

/** The Temporal UI draws a refused update like an accepted one, so the row next to it says which it was. */
function entryText(entry: EvidenceEntry): string {
  if (entry.kind === 'asked')
    return `question ${entry.ask}: ${entry.what === 'approval' || entry.what === 'value' ? entry.summary : entry.message}`
  if (entry.kind !== 'decision') return entry.kind === 'expired' ? entry.message : 'asked to cancel'
  const { decision, value, by, why } = entry
  const text = `${decisionText(decision, value)} by ${by}`
  return why === undefined ? text : `REFUSED: ${text}. ${why}`
}

/** Writes questions and decisions to the run's record while the run goes on. */
export function keepEvidence(session: RunSession, { evidence }: LoadedRun): void {
  if (evidence === true) void keep(session)
}

async function keep(session: RunSession): Promise<never> {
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
