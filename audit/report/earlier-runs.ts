import { readers } from '../plugins.ts'
import type { QuorumEvidence } from '../record/reader.ts'
import type { Store } from '../record/store.ts'
import { recordOf } from '../../dsl/util/json.ts'

const mostRuns = 500

/** Reads other runs' observations of a cluster's quorum before `untilMs`, back to the last that found it intact. */
export async function readQuorumEvidence(
  store: Pick<Store, 'runs' | 'events'>,
  { own, cluster, untilMs }: { readonly own: string; readonly cluster: string; readonly untilMs: number },
): Promise<readonly QuorumEvidence[]> {
  const found: QuorumEvidence[] = []
  let heldMs = 0
  for (const { run, workflow, ended } of (await store.runs({ cluster, untilMs, limit: mostRuns })).runs) {
    const endedMs = ended?.endedMs ?? Infinity
    if (run === own || endedMs < heldMs) continue
    const elsewhere = new Set<string | undefined>()
    for await (const { event } of store.events(run)) {
      if (event.name === 'action.begun' && recordOf(event.data.with)['cluster'] !== cluster)
        elsewhere.add(event.step)
      if (event.name !== 'action.done' || elsewhere.has(event.step)) continue
      const state = readers.map((one) => one.quorumIn?.(event.action, event.data.output)).find(Boolean)
      const atMs = Date.parse(event.at)
      const fromMs = atMs - event.data.ms
      if (state === undefined || !(fromMs < untilMs)) continue
      found.push({ state, workflow, fromMs, atMs, endedMs })
      if (state === 'held') heldMs = Math.max(heldMs, fromMs)
    }
  }
  return found
}
