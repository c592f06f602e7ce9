import type { Signature } from '../policy/signed.ts'

/** An alert as Quorate stores it. Its strings come from an external source and are truncated. */
export interface Alert {
  /** A digest of the alert's labels, which is the same in every delivery. */
  readonly id: string
  readonly name: string
  /** The value of the label that identifies a member. Empty if the alert has no such label. */
  readonly instance: string
  /** The `summary` or `description` annotation. Empty if the alert has neither. */
  readonly summary: string
  /** When the alert started firing, according to the sender's clock. */
  readonly firedMs: number
  /** When the alert was resolved, according to the sender's clock. Absent while it is firing. */
  readonly endedMs?: number
  /** When the alert was received, according to the receiver's clock. */
  readonly receivedMs: number
  /** The runbooks that the matching rule allows to start unattended. */
  readonly unattended?: readonly string[]
  /** The signature added by the alert receiver. Absent if the receiver has no signing key. */
  readonly signature?: Signature
}

/** The cluster and runbook that an alert is routed to. Alerts with the same target share one incident. */
export interface AlertTarget {
  readonly cluster: string
  /** The runbook from the matching rule. If absent, the diagnosis selects one. */
  readonly runbook?: string
  readonly inputs?: Readonly<Record<string, string>>
}

/** Lists the distinct names of alerts. */
export function alertNames(alerts: readonly Alert[]): string {
  const names = [...new Set(alerts.map(({ name }) => name))]
  return names.length > 3 ? `${names.slice(0, 3).join(', ')} and ${names.length - 3} more` : names.join(', ')
}

/** Returns the requester name for an incident or an unattended run. */
export const requesterOf = (alerts: readonly Alert[]): string => `alert ${alertNames(alerts)}`

export const isAnAlert = (requester: string): boolean => requester.startsWith('alert ')
