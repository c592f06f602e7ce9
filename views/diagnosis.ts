import { canonicalText } from '../dsl/util/canonical.ts'
import { bytesText } from '../dsl/util/duration.ts'
import { mapValues, recordOf } from '../dsl/util/json.ts'
import { type Alert, alertNames, type AlertTarget, isOfEtcd } from '../dsl/alerts/alert.ts'

/** The result of one examination of a cluster. */
export interface Diagnosis {
  /** All members answered and are healthy, and nothing is urgent. */
  readonly healthy: boolean
  /** The cluster in one line. */
  readonly summary: string
  /** Two diagnoses with the same state have the same members down, and the same kind of advice. "" if it is unknown. */
  readonly state: string
  /** What is wrong and what to do, the most urgent first. */
  readonly advice: readonly string[]
  /** The run that the first advice asks for, if nobody has to repair anything before it. */
  readonly cure?: Cure
  readonly databases: readonly DatabaseUse[]
}

export interface Cure {
  readonly runbook: string
  /** As they are typed, without the cluster. */
  readonly inputs: Readonly<Record<string, string>>
}

interface DatabaseUse {
  readonly member: string
  readonly sizeBytes: number
  /** At most 0 if it is unknown. */
  readonly quotaBytes: number
  /** A defragmentation is worth its pause. */
  readonly worth: boolean
}

/** A proposal answers the question of its run only if that comes before every change. */
const askFirst = (runbook: unknown): Cure['inputs'] =>
  runbook === 'etcd-recover' || runbook === 'kubernetes-restore' ? { prepare: 'false' } : {}

const listOf = (value: unknown): readonly unknown[] => (Array.isArray(value) ? value : [])

/** Reads the output of `etcd.survey`, or that of `cluster.inspect` for other kinds. */
export function diagnosisOf(output: unknown): Diagnosis {
  const { etcd, next, summary, advice, databases, healthy, problems, members } = recordOf(output)
  if (etcd === undefined) {
    const all = listOf(members).map(recordOf)
    const line = `${all.filter((one) => one['healthy']).length} of ${all.length} members are known to be healthy.`
    return {
      healthy: healthy === true,
      summary: line,
      state: line,
      advice: listOf(problems).map(String),
      databases: [],
    }
  }
  const { kind, text, runbook, inputs, host } = recordOf(next)
  const isHealthy = recordOf(etcd)['healthy'] === true && kind === 'none'
  const [first = '', ...later] = listOf(advice).map(String)
  return {
    healthy: isHealthy,
    summary: String(summary),
    state: canonicalText(
      [kind, runbook, host, ...listOf(recordOf(etcd)['members']).map((one) => recordOf(one)['healthy'])].map(
        String,
      ),
    ),
    // The plan stands for the command of a cure.
    advice: [kind === 'run' ? String(text) : first, ...later],
    ...(kind === 'run' && {
      cure: {
        runbook: String(runbook),
        inputs: { ...mapValues(recordOf(inputs), String), ...askFirst(runbook) },
      },
    }),
    databases: listOf(databases)
      .map(recordOf)
      .map(({ member, sizeBytes, quotaBytes, worth }) => ({
        member: String(member),
        sizeBytes: Number(sizeBytes),
        quotaBytes: Number(quotaBytes),
        worth: worth === true,
      })),
  }
}

export type IncidentOutcome = 'cured' | 'false' | 'nothingFound' | 'resolved' | 'rejected' | 'unanswered'

/** What to do about alerts. `lines` are sentences for people. */
export type Finding = { readonly lines: readonly string[] } & (
  | { readonly kind: 'cure'; readonly cure: Cure }
  | { readonly kind: 'person' }
  | { readonly kind: 'over'; readonly outcome: IncidentOutcome }
)

export interface AlertSituation {
  readonly target: AlertTarget
  /** The alerts that still fire. */
  readonly alerts: readonly Alert[]
  /** The cures that were carried out. */
  readonly done: readonly Cure[]
  /** An earlier diagnosis of the incident has found a fault. */
  readonly hadFault?: boolean
}

const aboutMembers = ({ name }: Alert): boolean =>
  isOfEtcd(name) && /MembersDown|InsufficientMembers|NoLeader/.test(name)
const aboutQuota = ({ name }: Alert): boolean => isOfEtcd(name) && name.includes('Quota')
const aboutSpace = ({ name }: Alert): boolean => isOfEtcd(name) && /Quota|Database/.test(name)

/** etcd's own alert fires at 95 %, and that of https://github.com/openshift/cluster-etcd-operator at 65 %. */
const roomyShare = 0.5
const isRoomy = ({ sizeBytes, quotaBytes }: DatabaseUse): boolean => sizeBytes < roomyShare * quotaBytes
const maintenance: Cure = { runbook: 'etcd-maintenance', inputs: {} }

/** Decides what follows from a diagnosis. An alert is called false only if the diagnosis has measured its subject. */
export function findingOf(
  seen: Diagnosis,
  { target, alerts, done, hadFault = false }: AlertSituation,
): Finding {
  const { healthy, summary, databases } = seen
  const state = healthy ? [summary] : [summary, ...seen.advice]
  const over = (outcome: IncidentOutcome, first: string, ...more: readonly string[]): Finding => ({
    kind: 'over',
    outcome,
    lines: [first, ...state, ...more],
  })
  const ran = done.map(({ runbook }) => runbook)
  const isSpacious = databases.length > 0 && databases.every(isRoomy)
  const sizes = alerts.some(aboutSpace) && databases.length > 0 ? [sizesText(databases)] : []
  if (ran.length > 0 && (healthy || alerts.length === 0 || target.runbook !== undefined))
    return over(
      'cured',
      `${ran.join(', ')} ${ran.length > 1 ? 'have' : 'has'} run.`,
      ...sizes,
      ...(healthy ? seen.advice.slice(0, 3) : []),
    )
  if (alerts.length === 0) return over('resolved', 'The alert is resolved. Nothing was started.')
  const needsSpace =
    sizes.length > 0 && databases.some((one) => one.worth || (one.quotaBytes > 0 && !isRoomy(one)))
  const unmeasured = alerts.filter((one) => !aboutMembers(one) && !(aboutQuota(one) && isSpacious))
  const cannotTell = `can neither confirm nor refute ${alertNames(unmeasured)}`
  if (healthy && hadFault && !needsSpace && target.runbook === undefined)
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
  if (target.runbook !== undefined)
    return { kind: 'cure', cure: { runbook: target.runbook, inputs: target.inputs ?? {} }, lines: state }
  const { cure } = seen
  if (cure && !done.some((one) => isSameCure(one, cure))) return { kind: 'cure', cure, lines: state }
  if (!healthy) return { kind: 'person', lines: state }
  if (needsSpace) return { kind: 'cure', cure: maintenance, lines: [...state, ...sizes] }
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
