import type { Alert } from '../../dsl/alerts/alert.ts'
import type { IncidentOver } from '../contract/incident.ts'

/** An alert for one target, and whether an incident has handled it. */
export interface KnownAlert {
  readonly alert: Alert
  /** When it was last delivered. */
  readonly heardMs: number
  readonly answered: boolean
  /** True if it was handled and then reopened because it is still firing. */
  readonly standing?: boolean
}

/**
 * Alerts this close in time count as the same alert. Two Prometheus servers fire it at slightly different times, and a
 * retry may arrive after it has resolved.
 */
const sameWithinMs = 60_000
/** Maximum number of alerts to retain. Unhandled alerts have priority. More alerts would not improve a diagnosis. */
const mostKnown = 200

/** Merges in one delivery. Repeats, retries and duplicates from other Alertmanagers only update `heardMs`. */
export function withDelivery(
  known: readonly KnownAlert[],
  alerts: readonly Alert[],
  nowMs: number,
): readonly KnownAlert[] {
  const byId = new Map(known.map((one) => [one.alert.id, one]))
  for (const alert of alerts) byId.set(alert.id, merged(byId.get(alert.id), alert, nowMs))
  const isOpen = ({ answered }: KnownAlert): number => Number(!answered)
  return [...byId.values()]
    .toSorted((a, b) => isOpen(b) - isOpen(a) || b.heardMs - a.heardMs)
    .slice(0, mostKnown)
}

function merged(before: KnownAlert | undefined, alert: Alert, heardMs: number): KnownAlert {
  const fresh = { alert, heardMs, answered: alert.endedMs !== undefined }
  if (before === undefined) return fresh
  const { firedMs, endedMs } = before.alert
  if (alert.endedMs !== undefined) return endedMs === undefined && alert.endedMs >= firedMs ? fresh : before
  if (endedMs === undefined) return alert.firedMs > firedMs + sameWithinMs ? fresh : { ...before, heardMs }
  // Alertmanager resolves an alert when Prometheus stops sending it. A returning alert has its original start time.
  return alert.firedMs > endedMs || heardMs > before.heardMs + sameWithinMs ? fresh : before
}

/**
 * Reopens delivered alerts that were handled but are still firing. An alert that does not name a member may now be
 * about a different member.
 */
export const withStanding = (
  known: readonly KnownAlert[],
  delivered: readonly Alert[],
): readonly KnownAlert[] =>
  known.map((one) =>
    one.answered && one.alert.endedMs === undefined && delivered.some(({ id }) => id === one.alert.id)
      ? { ...one, answered: false, standing: true }
      : one,
  )

export const withAnswers = (known: readonly KnownAlert[], { alerts }: IncidentOver): readonly KnownAlert[] =>
  known.map((one) =>
    alerts.some(({ id, firedMs }) => id === one.alert.id && firedMs === one.alert.firedMs)
      ? { ...one, answered: true }
      : one,
  )

/** Returns the firing alerts that have not been handled yet, oldest first. */
export const openAlerts = (known: readonly KnownAlert[]): readonly Alert[] =>
  known
    .flatMap(({ alert, answered }) => (answered ? [] : [alert]))
    .toSorted((a, b) => a.firedMs - b.firedMs || (a.id < b.id ? -1 : 1))
