import { own } from '../util/json.ts'

/**
 * The guards that a worker checks before it changes a cluster, keyed by the name shown in refusals (docs/explanation/safety.md).
 * Each value describes the risk of overriding the guard. A guard whose value is null can never be overridden.
 */
const risks = {
  /** Every other member is healthy: it responds, has a leader, serves reads and is up to date. */
  health:
    'quorum may then depend on an unhealthy member; if that member fails, the cluster is unavailable until a member recovers',
  /** No alarm is active. */
  alarm:
    'a full database rejects writes, a corrupted one returns wrong data, and the remaining members may be the ones affected',
  /** All members agree on the leader. */
  leader:
    'the cluster is electing a leader or is partitioned, and with one member fewer it may be unable to elect one',
  /** The remaining voting members form a quorum. */
  quorum: 'the cluster stops serving reads and writes until enough members recover',
  /**
   * After removing a voting member that may be serving, the cluster still has the failure tolerance the step requires.
   */
  margin: 'the remaining cluster becomes unavailable if one more member fails',
  /**
   * All voting members have the same data. If they differ, a run can only remove members with bad data and copy from
   * members with good data.
   */
  data: 'the last correct copy of some keys may be lost, or a bad copy may spread, which would lose or alter acknowledged writes',
  /** The policy's maintenance windows are open, and no freeze applies. Only its `emergency` role can override this. */
  window: 'the change takes place when the team has agreed that none should',
  /** The last voting member is never removed. */
  last: null,
  /** No member is added or promoted if the cluster would lose quorum as a result. */
  membership: null,
  /** The etcd instance on the host belongs to the cluster, and the members agree on the cluster's identity. */
  identity: null,
  /** The run holds the lock of the cluster that it changes. */
  lock: null,
  /** No other disruption of the cluster is in progress. */
  busy: null,
  /** A runbook that recovers from quorum loss only acts on a cluster that has really lost quorum. */
  living: null,
  /** No member runs twice, and none rejoins with data older than what it has acknowledged. */
  instance: null,
} as const satisfies Readonly<Record<string, string | null>>

export type GuardName = keyof typeof risks

/** Returns the risk of overriding a guard, or undefined if the guard is unknown or can never be overridden. */
export function overrideRisk(name: string): string | undefined {
  const known: Readonly<Record<string, string | null>> = risks
  return own(known, name) ?? undefined
}

export const overridable: readonly string[] = Object.keys(risks).filter(
  (name) => overrideRisk(name) !== undefined,
)

/** Explains why an override request is invalid. Returns undefined if it is valid. */
export function whyNotOverride(names: readonly string[], reason: string): string | undefined {
  const quoted = (some: readonly string[]) => some.map((name) => `"${name}"`).join(', ')
  const unknown = names.filter((name) => !Object.hasOwn(risks, name))
  const never = names.filter((name) => overrideRisk(name) === undefined)
  const choice = `Guards that can be overridden: ${overridable.join(', ')}.`
  if (unknown.length > 0) return `Unknown guard ${quoted(unknown)}. ${choice}`
  if (never.length > 0) return `The guard ${quoted(never)} can never be overridden. ${choice}`
  if (names.length > 0 && reason.trim() === '')
    return 'Overriding a guard requires a reason, which is shown to the approver.'
  return undefined
}
