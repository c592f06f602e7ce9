import { readers } from '../plugins.ts'
import type { QuorumEvidence } from '../record/reader.ts'
import type { RunRow, Store } from '../record/store.ts'
import { recordOf } from '../../dsl/util/json.ts'
import type { Auditor } from '../verify/auditor.ts'
import { integrityOf, type TamperedRun } from '../verify/integrity.ts'
import type { DoubtfulSource } from './model.ts'

const mostRuns = 500

interface EvidenceWindow {
  readonly own: string
  readonly cluster: string
  readonly untilMs: number
}

/**
 * Reads other runs' observations of a cluster's quorum before `untilMs`, back to the last that found it intact. If a
 * run of that time was tampered with, there is no evidence: the rest could join two outages into one.
 */
export async function readQuorumEvidence(auditor: Auditor, window: EvidenceWindow) {
  const { own, cluster, untilMs } = window
  const evidence: QuorumEvidence[] = []
  const unproven: DoubtfulSource[] = []
  const tampered = new Map<string, TamperedRun>(
    (await auditor.hidden()).runs.map((one) => [one.workflow, one]),
  )
  let heldMs = 0
  for (const row of (await auditor.store.runs({ cluster, untilMs, limit: mostRuns })).runs) {
    const { run, workflow, ended } = row
    const seal = auditor.seals.byRun.get(run)
    if (run === own || Date.parse(seal?.listing?.ended ?? seal?.at ?? '') < heldMs) continue
    const found = await auditor.tampered(run)
    if (found) tampered.set(found.workflow, found)
    if (found || (ended?.endedMs ?? Infinity) < heldMs) continue
    const seen = await readObservations(auditor.store, row, window)
    const integrity = integrityOf(await auditor.verify(run))
    if (seen.length > 0 && integrity !== 'intact') unproven.push({ run, workflow, integrity })
    evidence.push(...seen)
    for (const { state, fromMs } of seen) if (state === 'held') heldMs = Math.max(heldMs, fromMs)
  }
  const lacking = [...tampered.values()]
    .filter(
      (one) => (one.cluster ?? cluster) === cluster && (one.beganMs ?? 0) < untilMs && one.endedMs >= heldMs,
    )
    .map(({ run, workflow, integrity }): DoubtfulSource => ({ run, workflow, integrity }))
  return lacking.length > 0 ? { evidence: [], doubts: lacking } : { evidence, doubts: unproven }
}

async function readObservations(
  store: Pick<Store, 'events'>,
  { run, workflow, ended }: RunRow,
  { cluster, untilMs }: EvidenceWindow,
): Promise<readonly QuorumEvidence[]> {
  const found: QuorumEvidence[] = []
  const elsewhere = new Set<string | undefined>()
  for await (const { event } of store.events(run)) {
    if (event.name === 'action.begun' && recordOf(event.data.with)['cluster'] !== cluster)
      elsewhere.add(event.step)
    if (event.name !== 'action.done' || elsewhere.has(event.step)) continue
    const state = readers.map((one) => one.quorumIn?.(event.action, event.data.output)).find(Boolean)
    const atMs = Date.parse(event.at)
    const fromMs = atMs - event.data.ms
    if (state !== undefined && fromMs < untilMs)
      found.push({ state, workflow, fromMs, atMs, endedMs: ended?.endedMs ?? Infinity })
  }
  return found
}
