import { type Alert, alertNames, type AlertTarget } from '../../dsl/alerts/alert.ts'
import { canonicalText } from '../../dsl/util/canonical.ts'
import { bytesText } from '../../dsl/util/duration.ts'
import type { RemedyRun, DatabaseUse, Diagnosis } from '../../views/diagnosis.ts'
import { alertsLike } from '../../dsl/systems.ts'

export type IncidentOutcome = 'cured' | 'false' | 'nothingFound' | 'resolved' | 'rejected' | 'unanswered'

/** The outcome of an incident. `lines` are user-facing sentences. */
export interface IncidentEnd {
  readonly outcome: IncidentOutcome
  readonly lines: readonly string[]
  /** True if this outcome has already been reported. */
  readonly isKnown?: boolean
  /** The alerts that the diagnosis could neither confirm nor refute. */
  readonly unmeasured?: readonly Alert[]
}

/** How to respond to alerts. `lines` are user-facing sentences. */
export type AlertResponse = { readonly lines: readonly string[] } & (
  | { readonly kind: 'cure'; readonly cures: readonly RemedyRun[] }
  | { readonly kind: 'person' }
  | ({ readonly kind: 'over' } & IncidentEnd)
)

export interface AlertSituation {
  readonly target: AlertTarget
  /** The alerts that are still firing. */
  readonly alerts: readonly Alert[]
  /** The remedies that were applied. */
  readonly done: readonly RemedyRun[]
  /** The remedies whose runs failed. */
  readonly failed?: readonly RemedyRun[]
  /** True if an earlier diagnosis in this incident found a fault. */
  readonly hadFault?: boolean
  /**
   * Set for incidents started before findings were introduced. They close when their alerts resolve and consider only
   * one remedy.
   */
  readonly followsAlerts?: boolean
}

const isAbout = (subject: 'members' | 'quota' | 'space', { name }: Alert): boolean =>
  alertsLike(name)?.[subject].test(name) === true

/**
 * Below this share of its quota, a database has ample free space. etcd's own alert fires at 95%, and the alert in
 * https://github.com/openshift/cluster-etcd-operator fires at 65%.
 */
const roomyShare = 0.5
const isRoomy = ({ sizeBytes, quotaBytes }: DatabaseUse): boolean => sizeBytes < roomyShare * quotaBytes

/**
 * Decides how to respond to a diagnosis. An alert counts as a false positive only if the diagnosis measured what the
 * alert reports.
 */
export function respondTo(seen: Diagnosis, situation: AlertSituation): AlertResponse {
  const { target, alerts, done, failed = [], hadFault = false, followsAlerts = false } = situation
  const { healthy, summary, databases } = seen
  const state = healthy ? [summary] : (seen.overview?.lines ?? [summary, ...seen.advice])
  const over = (outcome: IncidentOutcome, first: string, ...more: readonly string[]) => ({
    kind: 'over' as const,
    outcome,
    lines: [first, ...state, ...more],
  })
  const ran = done.map(({ runbook }) => runbook)
  const ofSpace = alertsLike(alerts.find((one) => isAbout('space', one))?.name ?? '')
  const sizes = ofSpace && databases.length > 0 ? [sizesText(databases)] : []
  const ruled =
    target.runbook === undefined ? undefined : { runbook: target.runbook, inputs: target.inputs ?? {} }
  // Do not propose a remedy again if it ran and the finding remains.
  const untried = (cures: readonly RemedyRun[]) =>
    cures.filter((cure) => ![...done, ...failed].some((one) => isSameRemedy(one, cure)))
  const offer = (cures: readonly RemedyRun[], ...more: readonly string[]): AlertResponse =>
    cures.length > 0
      ? { kind: 'cure', cures, lines: [...state, ...more] }
      : { kind: 'person', lines: [...state, ...more] }
  const space =
    sizes.length > 0 && !followsAlerts && !ruled
      ? seen.findings.filter(({ code }) => ofSpace?.spaceFindings.includes(code))
      : []
  if (healthy && space.length > 0)
    return offer(untried(space.flatMap(({ cures }) => cures)), ...seen.advice.slice(0, 3), ...sizes)
  if (ran.length > 0 && (healthy || (followsAlerts && (alerts.length === 0 || ruled))))
    return over(
      'cured',
      `${ran.join(', ')} ${ran.length > 1 ? 'have' : 'has'} run.`,
      ...sizes,
      ...(healthy ? seen.advice.slice(0, 3) : []),
    )
  if (healthy && failed[0])
    return over('resolved', `The fault has cleared, although ${failed[0].runbook} failed.`)
  if (alerts.length === 0 && (healthy || followsAlerts))
    return over('resolved', 'The alert is resolved. Nothing was started.')
  const needsSpace =
    sizes.length > 0 && databases.some((one) => one.worth || (one.quotaBytes > 0 && !isRoomy(one)))
  const isSpacious = databases.length > 0 && databases.every(isRoomy)
  const unmeasured = alerts.filter(
    (one) => !isAbout('members', one) && !(isAbout('quota', one) && isSpacious),
  )
  const cannotTell = `can neither confirm nor refute ${alertNames(unmeasured)}`
  if (healthy && hadFault && !needsSpace && !ruled)
    return over(
      'resolved',
      'The fault has cleared, so the question was withdrawn. Nothing was started.',
      ...(unmeasured.length > 0 ? [`The diagnosis ${cannotTell}.`] : []),
    )
  if (healthy && unmeasured.length === 0)
    return over(
      'false',
      `${alertNames(alerts)} is a false positive or has already cleared. Nothing was started.`,
      ...sizes,
      'If it keeps firing, check the alerting rule and verify that Prometheus can reach every member.',
    )
  if (ruled && ran.length + failed.length === 0 && alerts.length > 0) return offer([ruled])
  const others = followsAlerts ? [] : (seen.findings[0]?.cures.slice(1) ?? [])
  const cures = untried(seen.cure ? [seen.cure, ...others] : [])
  if (cures.length > 0 || !healthy) return offer(cures)
  if (needsSpace && ofSpace)
    return offer([ofSpace.freeSpace(followsAlerts ? Infinity : seen.revision)], ...sizes)
  const nothingFound = `The diagnosis finds no fault, but ${cannotTell}. Nothing was started.`
  return { ...over('nothingFound', nothingFound, ...sizes), unmeasured }
}

/** Returns a key for detecting repeated outcomes. All "healthy" outcomes share a key, regardless of the alert. */
export function outcomeKey(healthy: boolean, end: IncidentEnd | undefined): string {
  if (healthy && end?.outcome !== 'nothingFound') return 'healthy'
  const names = new Set(end?.unmeasured?.map(({ name }) => name))
  return end ? canonicalText([end.outcome, ...[...names].toSorted()]) : ''
}

export const isSameRemedy = (one: RemedyRun, other: RemedyRun): boolean =>
  canonicalText(one) === canonicalText(other)

function sizesText(databases: readonly DatabaseUse[]): string {
  const each = databases.map(
    ({ member, sizeBytes, quotaBytes }) =>
      `${member} ${bytesText(sizeBytes)} of ${quotaBytes > 0 ? bytesText(quotaBytes) : 'an unknown quota'}`,
  )
  return `Databases: ${each.join(', ')}.`
}
