import { type Alert, alertNames, type AlertTarget, isOfEtcd } from '../../dsl/alerts/alert.ts'
import { canonicalText } from '../../dsl/util/canonical.ts'
import { bytesText } from '../../dsl/util/duration.ts'
import type { Cure, DatabaseUse, Diagnosis } from '../../views/diagnosis.ts'

export type IncidentOutcome = 'cured' | 'false' | 'nothingFound' | 'resolved' | 'rejected' | 'unanswered'

/** What to do about alerts. `lines` are sentences for people. */
export type AlertResponse = { readonly lines: readonly string[] } & (
  | { readonly kind: 'cure'; readonly cures: readonly Cure[] }
  | { readonly kind: 'person' }
  | { readonly kind: 'over'; readonly outcome: IncidentOutcome }
)

export interface AlertSituation {
  readonly target: AlertTarget
  /** The alerts that still fire. */
  readonly alerts: readonly Alert[]
  /** The cures that were carried out. */
  readonly done: readonly Cure[]
  /** The cures whose runs have failed. */
  readonly failed?: readonly Cure[]
  /** An earlier diagnosis of the incident has found a fault. */
  readonly hadFault?: boolean
  /** Set for an incident that began before findings: it ends when its alerts do, and knows one cure. */
  readonly followsAlerts?: boolean
}

const aboutMembers = ({ name }: Alert): boolean =>
  isOfEtcd(name) && /MembersDown|InsufficientMembers|NoLeader/.test(name)
const aboutQuota = ({ name }: Alert): boolean => isOfEtcd(name) && name.includes('Quota')
const aboutSpace = ({ name }: Alert): boolean => isOfEtcd(name) && /Quota|Database/.test(name)

/** etcd's own alert fires at 95 %, and that of https://github.com/openshift/cluster-etcd-operator at 65 %. */
const roomyShare = 0.5
const isRoomy = ({ sizeBytes, quotaBytes }: DatabaseUse): boolean => sizeBytes < roomyShare * quotaBytes
const ofSpace = new Set(['database-near-quota', 'database-fragmented', 'quota-too-small'])

/** Decides what follows from a diagnosis. An alert is called false only if the diagnosis has measured its subject. */
export function respondTo(seen: Diagnosis, situation: AlertSituation): AlertResponse {
  const { target, alerts, done, failed = [], hadFault = false, followsAlerts = false } = situation
  const { healthy, summary, databases } = seen
  const state = healthy ? [summary] : [summary, ...seen.advice]
  const over = (outcome: IncidentOutcome, first: string, ...more: readonly string[]): AlertResponse => ({
    kind: 'over',
    outcome,
    lines: [first, ...state, ...more],
  })
  const ran = done.map(({ runbook }) => runbook)
  const sizes = alerts.some(aboutSpace) && databases.length > 0 ? [sizesText(databases)] : []
  const ruled =
    target.runbook === undefined ? undefined : { runbook: target.runbook, inputs: target.inputs ?? {} }
  // A cure that has run and left its finding is not offered again.
  const untried = (cures: readonly Cure[]) =>
    cures.filter((cure) => ![...done, ...failed].some((one) => isSameCure(one, cure)))
  const offer = (cures: readonly Cure[], ...more: readonly string[]): AlertResponse =>
    cures.length > 0
      ? { kind: 'cure', cures, lines: [...state, ...more] }
      : { kind: 'person', lines: [...state, ...more] }
  const space =
    sizes.length > 0 && !followsAlerts && !ruled ? seen.findings.filter(({ code }) => ofSpace.has(code)) : []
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
    return over('resolved', `The fault is over, although ${failed[0].runbook} has failed.`)
  if (alerts.length === 0 && (healthy || followsAlerts))
    return over('resolved', 'The alert is resolved. Nothing was started.')
  const needsSpace =
    sizes.length > 0 && databases.some((one) => one.worth || (one.quotaBytes > 0 && !isRoomy(one)))
  const isSpacious = databases.length > 0 && databases.every(isRoomy)
  const unmeasured = alerts.filter((one) => !aboutMembers(one) && !(aboutQuota(one) && isSpacious))
  const cannotTell = `can neither confirm nor refute ${alertNames(unmeasured)}`
  if (healthy && hadFault && !needsSpace && !ruled)
    return over(
      'resolved',
      'The fault is over, and the question is withdrawn. Nothing was started.',
      ...(unmeasured.length > 0 ? [`The diagnosis ${cannotTell}.`] : []),
    )
  if (healthy && unmeasured.length === 0)
    return over(
      'false',
      `${alertNames(alerts)} is a false alert, or is over already. Nothing was started.`,
      ...sizes,
      'If it goes on, check its rule, and that Prometheus reaches every member.',
    )
  if (ruled && ran.length + failed.length === 0 && alerts.length > 0) return offer([ruled])
  const others = followsAlerts ? [] : (seen.findings[0]?.cures.slice(1) ?? [])
  const cures = untried(seen.cure ? [seen.cure, ...others] : [])
  if (cures.length > 0 || !healthy) return offer(cures)
  // etcd-maintenance keeps 10,000 revisions by default.
  const inputs = followsAlerts || seen.revision > 10_000 ? {} : { keep: '0' }
  if (needsSpace) return offer([{ runbook: 'etcd-maintenance', inputs }], ...sizes)
  return over(
    'nothingFound',
    `The diagnosis finds no fault, but ${cannotTell}. Nothing was started.`,
    ...sizes,
  )
}

export const isSameCure = (one: Cure, other: Cure): boolean => canonicalText(one) === canonicalText(other)

function sizesText(databases: readonly DatabaseUse[]): string {
  const each = databases.map(
    ({ member, sizeBytes, quotaBytes }) =>
      `${member} ${bytesText(sizeBytes)} of ${quotaBytes > 0 ? bytesText(quotaBytes) : 'an unknown quota'}`,
  )
  return `Databases: ${each.join(', ')}.`
}
