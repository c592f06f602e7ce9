import type { Alert } from '../../dsl/alerts/alert.ts'
import type { IncidentOver } from '../contract/incident.ts'

/** An alert of one target, and whether an incident has answered it. */
export interface KnownAlert {
  readonly alert: Alert
  /** When it was last delivered. */
  readonly heardMs: number
  readonly answered: boolean
  /** It was answered, and is open again because it still fires. */
  readonly standing?: boolean
}

/** Two Prometheus servers fire the same alert at slightly different times, and a retry may pass the resolution. */
const sameWithinMs = 60_000
/** The alerts that fire come first. More than these add nothing to a diagnosis. */
const mostKnown = 200

/** Adds one delivery. Repeats, retries and the copies of other Alertmanagers change only `heardMs`. */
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
  // Alertmanager resolves an alert that Prometheus has stopped sending. It comes back with its first time.
  return alert.firedMs > endedMs || heardMs > before.heardMs + sameWithinMs ? fresh : before
}

/** Opens the delivered alerts that were answered and still fire. One that names no member may now be about another. */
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

/** The alerts that fire and have no answer yet, oldest first. */
export const openAlerts = (known: readonly KnownAlert[]): readonly Alert[] =>
  known
    .flatMap(({ alert, answered }) => (answered ? [] : [alert]))
    .toSorted((a, b) => a.firedMs - b.firedMs || (a.id < b.id ? -1 : 1))
