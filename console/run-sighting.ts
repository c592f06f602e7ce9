import { readers } from '../audit/plugins.ts'
import type { AuditEvent } from '../audit/record/event.ts'
import { clusterCollector } from '../audit/report/cluster.ts'
import { systems } from '../dsl/systems.ts'
import { recordOf } from '../dsl/util/json.ts'
import { statusIn } from '../views/diagnosis.ts'

/** A run's last observation of its own cluster. */
export interface RunSighting {
  readonly atMs: number
  readonly members: readonly { readonly healthy: boolean; readonly unknown?: boolean | undefined }[]
  readonly isQuorumLost: boolean
  /** The run changed no member afterwards. */
  readonly isFinal: boolean
}

const observes = (action: string): boolean =>
  systems.some(({ actions }) => actions.health === action || actions.diagnosis === action)

export function sightingIn(events: readonly AuditEvent[], cluster: string): RunSighting | undefined {
  const collector = clusterCollector()
  const elsewhere = new Set<string>()
  const lost = new Set<number>()
  for (const { name, action = '', step = '', at, data } of events) {
    if (name === 'action.begun' && (recordOf(data.with)['cluster'] ?? cluster) !== cluster)
      elsewhere.add(step)
    if (elsewhere.has(step)) continue
    if (name === 'action.begun') collector.begun(action, data.effect)
    if (name !== 'action.done') continue
    const isSurvey = readers.some((one) => one.membersWithoutQuorum?.(action, data.output))
    if (!isSurvey && !observes(action)) continue
    const atMs = Date.parse(at)
    if (isSurvey || statusIn(data.output)['quorumLives'] === 'no') lost.add(atMs)
    collector.done(action, data.output, { atMs, step })
  }
  const { after, changesAfter } = collector.change() ?? {}
  if (after === undefined) return undefined
  const { atMs, members } = after
  return { atMs, members, isQuorumLost: lost.has(atMs), isFinal: changesAfter === 0 }
}
