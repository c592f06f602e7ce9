import type { StoredEvent } from '../../audit/record/store.ts'
import { recordOf } from '../../dsl/util/json.ts'

export type UpkeepKind = 'backup' | 'drill' | 'certificates' | 'failure'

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
export const upkeepActions: ReadonlyMap<string, UpkeepKind> = new Map([
  ['etcd.backup', 'backup'],
  ['backup.drill', 'drill'],
  ['etcd.survey', 'certificates'],
])

/** Returns the facts in the events of one run, oldest first. */
export async function upkeepIn(events: AsyncIterable<StoredEvent>): Promise<UpkeepFact[]> {
  const clusters = new Map<string | undefined, unknown>()
  const facts: UpkeepFact[] = []
  for await (const { event } of events) {
    const kind = upkeepActions.get(event.action ?? '')
    if (kind === undefined) continue
    if (event.name === 'action.begun') clusters.set(event.step, recordOf(event.data.with)['cluster'])
    const cluster = clusters.get(event.step)
    if (event.name !== 'action.done' || typeof cluster !== 'string') continue
    const shown = shownBy(kind, recordOf(event.data.output))
    if (shown) facts.push({ kind, cluster, run: event.run, atMs: Date.parse(event.at), ...shown })
  }
  return facts.filter(({ atMs, endsMs = 0 }) => Number.isFinite(atMs + endsMs))
}

function shownBy(
  kind: UpkeepKind,
  output: Readonly<Record<string, unknown>>,
): Partial<Pick<UpkeepFact, 'atMs' | 'endsMs'>> | undefined {
  if (kind === 'backup') return { atMs: Date.parse(String(output['takenAt'])) }
  if (kind === 'drill') return output['ok'] === true ? {} : undefined
  const ofMembers = listOf(output['hosts'])
    .filter(({ member }) => member !== '')
    .map(({ certificates }) => listOf(certificates))
  // An unreachable host may have the certificate that expires first.
  if (ofMembers.length === 0 || ofMembers.some((list) => list.length === 0)) return undefined
  const all = [...ofMembers.flat(), ...listOf(output['certificates'])]
  return { endsMs: Math.min(...all.map(({ endsAt }) => Date.parse(String(endsAt)))) }
}

const listOf = (value: unknown) => (Array.isArray(value) ? value.map(recordOf) : [])
