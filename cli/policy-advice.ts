import { freshPollers, type TemporalConnection } from '../client/connection.ts'
import type { ScheduleView } from '../client/schedule.ts'
import { permit, type RuledInventory, targetOf } from '../dsl/policy/permit.ts'
import { canonicalName } from '../dsl/policy/person.ts'
import type { GoverningPolicy } from '../dsl/policy/policy.ts'
import { hasPolicy } from '../dsl/util/worker-identity.ts'
import { isDue } from '../worker/admission/schedule-times.ts'
import { selectClusters } from '../dsl/inventory/select-clusters.ts'
import { isoTime } from '../dsl/util/text.ts'

/** Returns the reason why workers will not admit a schedule's runs, or undefined if they will. */
export function whyScheduleStops(
  policy: GoverningPolicy,
  schedule: ScheduleView,
  inventory: RuledInventory,
): string | undefined {
  const { name, runbook, cluster, clusters, by = '', signer = '', zone, nextMs } = schedule
  if (cluster === undefined) return 'It was created by an earlier version.'
  if (
    policy.unsigned === 'refuse' &&
    !Object.hasOwn(policy.signers ?? {}, canonicalName(signer, policy.aliases))
  )
    return 'It is not signed with a key listed in the policy (QUORATE_KEY).'
  const isMisread =
    zone === undefined &&
    nextMs !== undefined &&
    !isDue({ ...schedule, by }, `${name}-${isoTime(nextMs)}`, nextMs)
  if (isMisread && policy.unsigned === 'refuse')
    return 'An earlier version signed it, and workers cannot check its cron expression.'
  const selected = clusters && selectClusters(clusters, inventory.clusters)
  if (selected?.ok === false) return selected.message
  const target = targetOf(
    { runbook, clusters: selected?.names ?? (cluster === '' ? [] : [cluster]) },
    inventory,
  )
  return [{ standing: 'schedule' as const }, { person: canonicalName(by, policy.aliases) }]
    .map((subject) => permit(policy, { ...subject, ability: 'run', target }, inventory))
    .find((permission) => !permission.ok)?.why
}

/** Checks whether any worker reports having a policy, so that commands that only submit work can warn the user. */
export const workersHavePolicy = (connection: TemporalConnection): Promise<boolean> =>
  freshPollers(connection).then(
    (identities) => identities.some(hasPolicy),
    () => false,
  )
