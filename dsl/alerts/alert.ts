import type { Signature } from '../policy/signed.ts'

/** An alert as Quorate keeps it. Its texts come from outside, and are cut to a length. */
export interface Alert {
  /** A digest of its labels. It is the same in every delivery. */
  readonly id: string
  readonly name: string
  /** The label that names a member, or "". */
  readonly instance: string
  /** The annotation `summary` or `description`, or "". */
  readonly summary: string
  /** By the sender's clock. */
  readonly firedMs: number
  /** Set once it is resolved. By the sender's clock. */
  readonly endedMs?: number
  /** By the receiver's clock. */
  readonly receivedMs: number
  /** The runbooks that its rule lets start without a person. */
  readonly unattended?: readonly string[]
  /** The receiver's signature, if it has a key. */
  readonly signature?: Signature
}

/** The cluster and the runbook that an alert names. Alerts with the same target share one incident. */
export interface AlertTarget {
  readonly cluster: string
  /** The runbook of their rule. Without one, the diagnosis chooses. */
  readonly runbook?: string
  readonly inputs?: Readonly<Record<string, string>>
}

/** The names of alerts, each once. */
export function alertNames(alerts: readonly Alert[]): string {
  const names = [...new Set(alerts.map(({ name }) => name))]
  return names.length > 3 ? `${names.slice(0, 3).join(', ')} and ${names.length - 3} more` : names.join(', ')
}

/** The alerts of https://github.com/etcd-io/etcd/blob/main/contrib/mixin/alerts/alerts.libsonnet begin like this. */
export const isOfEtcd = (name: string): boolean => /^etcd/i.test(name)

/** The requester of an incident, and of a run that starts without a person. */
export const requesterOf = (alerts: readonly Alert[]): string => `alert ${alertNames(alerts)}`

export const isAnAlert = (requester: string): boolean => requester.startsWith('alert ')
