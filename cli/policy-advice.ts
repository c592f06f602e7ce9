import { freshPollers, type TemporalConnection } from '../client/connection.ts'
import type { ScheduleView } from '../client/schedule.ts'
import { permit, type RuledInventory, targetOf } from '../dsl/policy/permit.ts'
import { canonicalName } from '../dsl/policy/person.ts'
import type { GoverningPolicy } from '../dsl/policy/policy.ts'
import { hasPolicy } from '../dsl/util/worker-identity.ts'

/** Returns the reason why workers will not admit a schedule's runs, or undefined if they will. */
export function whyScheduleStops(
  policy: GoverningPolicy,
  { runbook, cluster, by = '', signer = '' }: Pick<ScheduleView, 'runbook' | 'cluster' | 'by' | 'signer'>,
  inventory: RuledInventory,
): string | undefined {
  if (cluster === undefined) return 'It was created by an earlier version.'
  if (
    policy.unsigned === 'refuse' &&
    !Object.hasOwn(policy.signers ?? {}, canonicalName(signer, policy.aliases))
  )
    return 'It is not signed with a key listed in the policy (QUORATE_KEY).'
  const target = targetOf({ runbook, clusters: cluster === '' ? [] : [cluster] }, inventory)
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
