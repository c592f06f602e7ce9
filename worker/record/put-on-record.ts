import { activityInfo } from '@temporalio/activity'
import type { RecordPort } from '../../activities/engine/action/record.ts'
import { eventHeader, programBlob, runBegan, evidenceEvent } from '../../audit/record/from-run.ts'
import type { Admission } from '../admission/admit.ts'
import type { Starter } from '../admission/identify.ts'
import type { EvidenceRequest, LoadedRun, LoadRequest, PlanPin } from '../../workflows/contract/run-api.ts'
import type { WorkerParts } from '../parts.ts'

/** Records the questions and decisions of a run. */
export async function recordEvidence(
  { run, key = activityInfo().workflowExecution?.runId ?? run, entries }: EvidenceRequest,
  { record }: { readonly record: RecordPort },
): Promise<void> {
  await record.append(entries.map((entry) => evidenceEvent({ id: run, key }, entry)))
}

/**
 * Records the start of a run and its admission. If there is no admission, errors are ignored. This is safe because the
 * first step fails if the audit log is still down. A worker adds the missing event later.
 */
export async function recordBeginning(
  { loaded, events }: Admission,
  { run, reason, via }: Pick<LoadRequest, 'run' | 'reason' | 'via'>,
  { environment: { record }, authority: { ledger } }: WorkerParts,
): Promise<LoadedRun> {
  try {
    const program = await record.putBlob(programBlob(loaded))
    const began = runBegan({ whose: run, loaded, program, at: new Date().toISOString(), reason, via })
    await record.append([began, ...events])
    if (events.length > 0) ledger.remember(run.key, [began, ...events], loaded.program)
  } catch (error) {
    if (events.length > 0) throw error
  }
  return loaded
}

/**
 * Records who signed a start that is refused, which Temporal's history cannot prove. Errors are ignored, because the
 * refusal is also collected from the history.
 */
export async function recordRefusedStart(
  { by, signer, kind }: Starter,
  { run, runbook, inputs, reason }: Pick<LoadRequest, 'run' | 'runbook' | 'inputs' | 'reason'>,
  { record }: { readonly record: RecordPort },
): Promise<void> {
  if (signer === undefined) return
  const data = {
    runbook: activityInfo().workflowType ?? runbook,
    inputs: kind === 'plan' ? { runbook, inputs } : inputs,
    ...{ by, signer, ...(reason && { reason }) },
  }
  await record
    .append([{ ...eventHeader(run, 'run.refused'), name: 'run.refused', data }])
    .catch(() => undefined)
}

/** Records the plan that a run without a cluster is executing. */
export async function recordPlan(
  { sha256, lock = '' }: PlanPin,
  { run }: Pick<LoadRequest, 'run'>,
  { record }: { readonly record: RecordPort },
): Promise<void> {
  const data = { plan: sha256, fingerprint: { lock } }
  await record.append([{ ...eventHeader(run, 'run.planned'), name: 'run.planned', data }])
}
