import type { Repository } from '../../backup/snapshots/repository.ts'
import { clusterIdOf } from '../../backup/snapshots/timeline.ts'
import { lineageIn } from '../../backup/history/expected.ts'
import { formerClusterId } from '../../diagnosis/observe/moves.ts'
import type { Observation } from '../../diagnosis/observe/observation.ts'
import { clusterOfMembers } from '../../diagnosis/rules/recovery.ts'
import { classifyHost } from '../../diagnosis/rules/standing.ts'
import type { RecoverySurvey } from './survey-view.ts'

/** Returns what an interrupted restore still needs, given that the members' hosts have its data. */
export function findUnfinished(
  { hosts }: Pick<Observation, 'hosts'>,
  found: Pick<Repository, 'timelines' | 'lineage' | 'isConfirmed'>,
): NonNullable<RecoverySurvey['unfinished']> {
  const clusterId = clusterOfMembers(hosts)
  const restored = hosts.filter((one) => one.clusterId === clusterId)
  const record = lineageIn(found, clusterId).record(clusterId)
  const known = found.isConfirmed ? found.lineage.eras.map((era) => era.clusterId) : []
  const formerId =
    clusterIdOf(record?.replaces ?? '') ||
    formerClusterId(hosts, clusterId) ||
    (known.find((id) => id !== clusterId) ?? '')
  // Once the cluster has had a leader, the member on a spare may have been moved or removed.
  const isUnused = restored.every(({ walEnd }) => walEnd?.term === 1)
  const spares = restored.filter(
    (one) =>
      one.member === '' &&
      !one.leftOut &&
      classifyHost(one) === 'startable' &&
      restored.every((other) => other === one || other.memberId !== one.memberId),
  )
  return {
    formerId,
    revision: record?.revision || undefined,
    spares: isUnused ? spares.map(({ host }) => host) : [],
    replaces:
      record || !isUnused || formerId === ''
        ? undefined
        : lineageIn(found, formerId).timelineAt(formerId, Infinity),
  }
}
