import { isDeepStrictEqual } from 'node:util'
import { recordOf } from '../../../../dsl/util/json.ts'
import { listed } from '../../../../dsl/util/near.ts'

/**
 * The parts of Patroni's dynamic configuration that destroy data when they are out of date: `standby_cluster` decides
 * whether the site accepts writes, and a replication slot that is not listed is dropped. Source: Patroni 4.1.4,
 * `is_standby_cluster` and `permanent_slots` in patroni/global_config.py; `_drop_incorrect_slots` in
 * patroni/postgresql/slots.py.
 */

export type DynamicConfig = Readonly<Record<string, unknown>>

export const isStandby = (config: DynamicConfig): boolean =>
  ['host', 'port', 'restore_command'].some((name) => Boolean(recordOf(config['standby_cluster'])[name]))

export const siteText = (config: DynamicConfig): string =>
  isStandby(config) ? 'a standby cluster' : 'a primary cluster'

const slotsOf = (config: DynamicConfig) =>
  ['permanent_replication_slots', 'permanent_slots', 'slots']
    .map((name) => recordOf(config[name]))
    .find((slots) => Object.keys(slots).length > 0) ?? {}

const ignoredBy = (config: DynamicConfig): unknown[] => [config['ignore_slots'] ?? []].flat()

/** Names the slots that `current` protects, and that Patroni could drop under `next`. */
export function endangeredSlots(current: DynamicConfig, next: DynamicConfig): string[] {
  const [usesNow, usesNext] = [current, next].map((one) => recordOf(one['postgresql'])['use_slots'] ?? true)
  const kept = usesNext === true || usesNext === usesNow ? slotsOf(next) : {}
  const isIgnored = (matcher: unknown) => ignoredBy(next).some((one) => isDeepStrictEqual(one, matcher))
  return [
    ...Object.entries(slotsOf(current)).flatMap(([name, slot]) =>
      isDeepStrictEqual(slot, kept[name]) ? [] : name,
    ),
    ...(ignoredBy(current).every(isIgnored) ? [] : ['those under ignore_slots']),
  ]
}

/** A server, with its own copy of the dynamic configuration if that could be read. */
export interface SavedConfig {
  readonly name: string
  readonly timeline: number
  readonly config: DynamicConfig | undefined
}

/**
 * The server that gets the lock publishes its own configuration. Returns the reason to doubt that this is the current
 * one, or "". A server on an earlier timeline has missed a promotion, so its copy does not count.
 * `mayBeDemoted` is true if the restored data has a `standby_cluster` that no server is known to have seen.
 */
export function whyConfigIsInDoubt(
  { name, timeline, config }: SavedConfig,
  servers: readonly SavedConfig[],
  mayBeDemoted: boolean,
): string {
  if (mayBeDemoted && !(config && isStandby(config)))
    return `The site's role is unknown: the restored data makes it a standby cluster, but ${name} may never have seen that.`
  if (!config) return ''
  const others = servers.flatMap((one) =>
    one.config && one.timeline >= timeline ? { name: one.name, config: one.config } : [],
  )
  const opposed = others.find((one) => isStandby(one.config) !== isStandby(config))
  if (opposed)
    return `The site's role is unknown: it is ${siteText(config)} according to ${name}, and ${siteText(opposed.config)} according to ${opposed.name}.`
  const slots = [...new Set(others.flatMap((one) => endangeredSlots(one.config, config)))]
  return slots.length === 0
    ? ''
    : `${name} would drop replication slots that another server's configuration keeps: ${listed(slots, 10)}.`
}
