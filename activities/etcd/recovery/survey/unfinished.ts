import type { Backups } from '../../backup/snapshots/store.ts'
import { lineageIn } from '../../backup/history/expected.ts'
import { formerClusterId } from '../../diagnosis/observe/moves.ts'
import type { Observation } from '../../diagnosis/observe/observation.ts'
import { clusterOfMembers } from '../../diagnosis/rules/recovery.ts'
import { classifyHost } from '../../diagnosis/rules/standing.ts'
import type { RecoverySurvey } from './survey-view.ts'

/** Returns what an interrupted restore still needs, given that the members' hosts have its data. */
export function findUnfinished(
  { hosts }: Pick<Observation, 'hosts'>,
  found: Pick<Backups, 'timelines'>,
): NonNullable<RecoverySurvey['unfinished']> {
  const clusterId = clusterOfMembers(hosts)
  const restored = hosts.filter((one) => one.clusterId === clusterId)
  const formerId = formerClusterId(hosts, clusterId)
  // Once the cluster has had a leader, the member on a spare may have been moved or removed.
  const isUnused = restored.every(({ walEnd }) => walEnd?.term === 1)
  const spares = restored.filter(
    (one) =>
      one.member === '' &&
      !one.leftOut &&
      classifyHost(one) === 'startable' &&
      restored.every((other) => other === one || other.memberId !== one.memberId),
  )
  const isRecorded = lineageIn(found, clusterId).record(clusterId)?.origin === 'restore'
  return {
    formerId,
    spares: isUnused ? spares.map(({ host }) => host) : [],
    replaces: isRecorded || !isUnused ? undefined : lineageIn(found, formerId).timelineAt(formerId, Infinity),
  }
}
