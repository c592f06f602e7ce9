import type { Recovery } from '../../views/recovery.ts'
import type { Archive } from '../record/archive.ts'
import { readableEvents } from '../record/readable.ts'
import { StoreOutage } from '../record/store.ts'
import { type Auditor, withAuditor } from '../verify/auditor.ts'
import { integrityOf, isTampered, type TamperedRun } from '../verify/integrity.ts'
import type { Limits } from './attempts.ts'
import { readReport, reportBuilder, summaryOnly } from './build.ts'
import { readQuorumEvidence } from './earlier-runs.ts'
import type { DoubtfulSource, Report } from './model.ts'

/**
 * Verifies a run and reports on it. Nothing in the report comes from another run that was tampered with. Returns
 * undefined if the audit log has no trace of the run. Throws `StoreError`.
 */
export async function readVerifiedReport(
  auditor: Auditor,
  run: string,
  limits: Limits,
  { verifies = true } = {},
): Promise<Report | undefined> {
  const tampered = verifies && (await auditor.tampered(run))
  if (tampered) return readClaims(auditor, tampered, limits)
  const verification = verifies ? await auditor.verify(run) : undefined
  const integrity = integrityOf(verification)
  let doubts: readonly DoubtfulSource[] = []
  const report = await readReport(auditor.store, run, {
    verification,
    limits,
    async earlier(cluster, untilMs) {
      const found = await readQuorumEvidence(auditor, { own: run, cluster, untilMs })
      doubts = found.doubts.filter(
        (one) => isTampered(one.integrity) || (verifies && one.integrity !== integrity),
      )
      return found.evidence
    },
  })
  return report && { ...{ v: 1, integrity }, ...(doubts.length > 0 && { doubts }), ...report }
}

/** Reports what is left of a run. Its events can have any shape, so they may not amount to a report. */
async function readClaims(
  auditor: Auditor,
  tampered: TamperedRun,
  limits: Limits,
): Promise<Report | undefined> {
  const { run, workflow, integrity, beganMs = 0 } = tampered
  const { store } = auditor
  const verification = await auditor.verify(run)
  const lenient = { events: () => readableEvents(store, run), blob: async () => undefined }
  const claims = await readReport(lenient, run, { verification, limits }).catch((error: unknown) => {
    if (error instanceof StoreOutage) throw error
    return undefined
  })
  const report = claims ?? reportBuilder(limits, { run, workflow, atMs: beganMs }).report(verification)
  return report && { ...{ v: 1, integrity }, ...report, answer: { ...report.answer, run, workflow } }
}

/**
 * Returns the recovery metrics so far, or undefined if the run is not a recovery, is incomplete or was tampered with.
 * Throws `StoreError`.
 */
export const readRecovery = (store: Archive, run: string): Promise<Recovery | undefined> =>
  withAuditor(store, undefined, async (auditor) => {
    const report = await readVerifiedReport(auditor, run, summaryOnly)
    return isTampered(report?.integrity) ? undefined : report?.recovery
  })
