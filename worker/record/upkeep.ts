import type { StoredEvent } from '../../audit/record/store.ts'
import { recordOf } from '../../dsl/util/json.ts'
import { readers } from '../../audit/plugins.ts'
import type { UpkeepSource } from '../../audit/record/reader.ts'

export type UpkeepKind = UpkeepSource['kind'] | 'failure'

/** A fact about a cluster, established by a run. */
export interface UpkeepFact {
  readonly kind: UpkeepKind
  readonly cluster: string
  /** The key of the run. */
  readonly run: string
  readonly atMs: number
  /** For `certificates`: the earliest expiry time. */
  readonly endsMs?: number
}

/** The actions whose output yields an `UpkeepFact`. */
export const upkeepActions = new Map(readers.flatMap(({ upkeep = {} }) => Object.entries(upkeep)))

/** Returns the facts in the events of one run, oldest first. */
export async function upkeepIn(events: AsyncIterable<StoredEvent>): Promise<UpkeepFact[]> {
  const clusters = new Map<string | undefined, unknown>()
  const facts: UpkeepFact[] = []
  for await (const { event } of events) {
    const source = upkeepActions.get(event.action ?? '')
    if (source === undefined) continue
    const { kind, read } = source
    if (event.name === 'action.begun') clusters.set(event.step, recordOf(event.data.with)['cluster'])
    const cluster = clusters.get(event.step)
    if (event.name !== 'action.done' || typeof cluster !== 'string') continue
    const shown = read(recordOf(event.data.output))
    if (shown) facts.push({ kind, cluster, run: event.run, atMs: Date.parse(event.at), ...shown })
  }
  return facts.filter(({ atMs, endsMs = 0 }) => Number.isFinite(atMs + endsMs))
}
