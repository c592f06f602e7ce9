import { own } from '../util/json.ts'

/**
 * The guards that a worker checks before it changes a cluster, by the names that refusals show (docs/safety.md). The
 * text is the risk when a person overrides the guard. Guards with null can never be overridden.
 */
const risks = {
  /** Every other member is healthy: it responds, has a leader, serves reads and is up to date. */
  health:
    'the quorum may then depend on an unhealthy member, and when that fails, the cluster stops answering until a member is back',
  /** No alarm is active. */
  alarm:
    'a full database refuses writes and a corrupt one returns wrong data, and the remaining members may be the ones affected',
  /** All members agree on the leader. */
  leader:
    'the cluster is electing a leader or is divided, and with one member fewer it may not find a leader',
  /** The remaining voters are a quorum. */
  quorum: 'the cluster stops answering reads and writes until enough members are back',
  /** After a voter that may serve is removed, as many members may fail as the step requires. */
  margin: 'the remaining cluster stops answering when one more member fails',
  /** All voters have the same data. Otherwise only members with wrong data are removed, and only correct data is copied. */
  data: 'the last correct copy of some keys may be lost, or a wrong copy may spread: acknowledged writes are then lost or changed',
  /** The only voter is not removed. */
  last: null,
  /** No member is added or promoted if that costs the quorum. */
  membership: null,
  /** The etcd on the host belongs to the cluster, and the members agree on the cluster's identity. */
  identity: null,
  /** The run holds the lock of the cluster that it changes. */
  lock: null,
  /** No other disruption of the cluster is in progress. */
  busy: null,
  /** In a runbook for a lost quorum: the cluster has no quorum. */
  living: null,
  /** No member runs twice, and none returns with older data than it has acknowledged. */
  instance: null,
} as const satisfies Readonly<Record<string, string | null>>

export type GuardName = keyof typeof risks

/** The risk of overriding a guard. Undefined for unknown guards and for those that can never be overridden. */
export function overrideRisk(name: string): string | undefined {
  const known: Readonly<Record<string, string | null>> = risks
  return own(known, name) ?? undefined
}

export const overridable: readonly string[] = Object.keys(risks).filter(
  (name) => overrideRisk(name) !== undefined,
)

/** Explains why guards cannot be overridden with this reason. Undefined if they can. */
export function whyNotOverride(names: readonly string[], reason: string): string | undefined {
  const quoted = (some: readonly string[]) => some.map((name) => `"${name}"`).join(', ')
  const unknown = names.filter((name) => !Object.hasOwn(risks, name))
  const never = names.filter((name) => overrideRisk(name) === undefined)
  const choice = `These can be overridden: ${overridable.join(', ')}.`
  if (unknown.length > 0) return `There is no guard ${quoted(unknown)}. ${choice}`
  if (never.length > 0) return `The guard ${quoted(never)} can never be overridden. ${choice}`
  if (names.length > 0 && reason.trim() === '')
    return 'Overriding a guard needs a reason, which the approver reads.'
  return undefined
}
