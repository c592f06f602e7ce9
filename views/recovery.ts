import { elapsed } from '../dsl/util/duration.ts'
import { recordOf } from '../dsl/util/json.ts'
import { countOf } from '../dsl/util/text.ts'

/** The statistics of a recovery, from the audit log. Times are Unix milliseconds on the worker's clock. */
export interface Recovery {
  /** The members as first observed, grouped by state. */
  readonly wrong: readonly { readonly members: readonly string[]; readonly state: string }[]
  /** Set if this or an earlier run stopped the cluster. `stopped` gives the time range. */
  readonly planned?: true
  /** Set if the run stopped the cluster because it was serving the wrong data. */
  readonly wrongData?: true
  /** The target time or revision of a planned restore. */
  readonly requested?: string | undefined
  /** True if the unreachable hosts may have had quorum among themselves. */
  readonly unproven: boolean
  /**
   * When the cluster stopped accepting writes. `by` says where the lower bound comes from (default: the newest backup).
   */
  readonly stopped: TimeBounds & {
    readonly latestMs: number
    readonly by?: 'changes' | 'log' | 'run' | undefined
    /** The earlier run that stopped the cluster or first saw it without quorum. */
    readonly run?: string
  }
  /** When a member last lost its leader, according to its log and its host's clock. */
  readonly leaderLost?: { readonly member: string; readonly atMs: number } | undefined
  /** When the cluster accepted writes again. `latestMs` is missing if the run never observed a successful write. */
  readonly resumed: TimeBounds & { readonly earliestMs: number }
  /**
   * What a probe observed before etcd was started. Without a probe, the cluster may have been up between two checks.
   */
  readonly meanwhile: 'noWrite' | 'writes' | 'notWatched'
  /** When all Kubernetes API servers were observed to be ready again. */
  readonly apiReadyMs?: number | undefined
  /** The data that the run restored, if any. */
  readonly source?: RecoverySource | undefined
  /** Why writes may be lost although the run only started the members, as when it finishes a restore. */
  readonly whyStartLoses?: string | undefined
  /** A sentence describing the cluster as last observed. */
  readonly now: string
}

export interface TimeBounds {
  readonly earliestMs?: number | undefined
  readonly latestMs?: number | undefined
}

/** The acknowledged writes that a source lacks. `count` is in log entries for a survivor, and otherwise in revisions. */
export type Loss =
  | { readonly kind: 'none' }
  | { readonly kind: 'exact'; readonly count: number }
  | { readonly kind: 'atLeast'; readonly count: number; readonly why: string }
  | { readonly kind: 'unknown'; readonly why: string }

/** `why` explains why more than `count` may be lost, and is "" if the count is exact. */
export function lossOf(count: number, why: string): Loss {
  if (why === '') return count > 0 ? { kind: 'exact', count } : { kind: 'none' }
  return count > 0 ? { kind: 'atLeast', count, why } : { kind: 'unknown', why }
}

export function lostAmountText(loss: Loss, isInEntries: boolean): string {
  if (loss.kind === 'none') return 'nothing'
  if (loss.kind === 'unknown') return 'an unknown number of writes'
  const count = isInEntries
    ? countOf(loss.count, 'log entry', 'log entries')
    : countOf(loss.count, 'revision')
  return loss.kind === 'exact' ? count : `an unknown number of writes, at least ${count}`
}

export interface RecoverySource {
  readonly kind: 'snapshot' | 'survivor' | 'database'
  /** Set for a backup of another cluster: its name. */
  readonly cluster?: string | undefined
  /** Set if the source is of another history, so that the lost writes are not just those after it. */
  readonly isApart?: true
  /** `HOST:PATH` of the snapshot, or `MEMBER on HOST`. */
  readonly place: string
  readonly revision?: number | undefined
  readonly takenMs?: number | undefined
  /** With a continuous backup: the data includes every write acknowledged before this time. */
  readonly wholeUntilMs?: number | undefined
  /** For a survivor: roughly when it last had a leader. It has the writes up to that time. */
  readonly ledUntilMs?: number | undefined
  /** Absent if the run restored leases as they were, although they may have been outdated. */
  readonly leases?: 'replaced' | 'valid' | undefined
  /** The copies whose own writes the restore gave up. */
  readonly givenUp?: readonly string[]
  /** True if a rollback removed the restored data. */
  readonly undone: boolean
  /** The number of revisions (for a snapshot) or log entries (for a survivor) known to be lost. */
  readonly lost: number
  /** Why the actual loss may be higher than the count. Empty if the count is exact. */
  readonly whyMore: string
  /**
   * How many Kubernetes objects were lost, and how many deleted ones reappeared. `why` explains what was not compared.
   */
  readonly objects?: { readonly lost: number; readonly revived: number; readonly why: string } | undefined
}

/**
 * A caveat about restored leases: etcd stores a lease's TTL, not its expiry. Source: etcd, `lessor.initAndRecover` in
 * server/lease/lessor.go.
 */
export const revivedLeases =
  'Leases that expired or were revoked after the restore point come back with their keys and can last a full TTL, so a former lock holder may hold its lock again.'

const leaseTexts = {
  replaced: 'Restored leases cannot be renewed, and their keys stay until their TTL has passed.',
  valid: 'No write was lost, so leases stayed valid.',
}

/** A sentence in parts. Plain strings are Quorate's own text; `quoted` parts may come from a host or a user. */
export type Wording = readonly (string | { readonly quoted: string })[]

export const wordingText = (wording: Wording): string =>
  wording.map((part) => (typeof part === 'string' ? part : part.quoted)).join('')

/** The key facts about a recovery, each with a heading. Shown in reports, the terminal, chat and notifications. */
export const recoveryFacts = (recovery: Recovery): readonly (readonly [name: string, Wording])[] => [
  ['Problem', wrongWording(recovery)],
  ['Write outage', [`${outageText(recovery)}.`]],
  ['Writes stopped', stoppedWording(recovery)],
  ['Writes resumed', [resumedText(recovery)]],
  ['Restored from', sourceWording(recovery)],
  ['Lost', lossWording(recovery)],
  ['Cluster now', [{ quoted: recovery.now }]],
]

export const recoveryLines = (recovery: Recovery): readonly string[] =>
  recoveryFacts(recovery).map(([name, wording]) => `${name}: ${wordingText(wording)}`)

/** Summarizes the outage and the data loss in a few words, for lists. */
export const recoveryInShort = (recovery: Recovery): string =>
  `write outage: ${outageText(recovery)}; lost: ${lossText(recovery)}`

function wrongWording(recovery: Recovery): Wording {
  const { wrong, unproven, planned, requested, wrongData } = recovery
  if (wrongData) return ['The cluster was serving the wrong data.']
  if (planned)
    return [
      `None: this was a planned ${plannedWork(recovery)}`,
      ...(requested ? [' to ', { quoted: requested }] : []),
      '.',
    ]
  const states = wrong.map(({ members, state }) => `${members.join(', ')}: ${state}`).join('; ')
  const quorum = unproven ? 'No reachable member had quorum. ' : 'The cluster lost quorum. '
  return [quorum, { quoted: states }]
}

export const isPlanned = ({ planned, wrongData }: Recovery): boolean => planned === true && !wrongData

export const plannedWork = ({ source, stopped }: Recovery) =>
  source || stopped.run === undefined ? 'restore' : 'stop'

export const causeText = (recovery: Recovery): string =>
  isPlanned(recovery)
    ? `planned ${plannedWork(recovery)}${recovery.requested ? ` to ${recovery.requested}` : ''}`
    : wordingText(wrongWording(recovery))

/** Returns the lower and upper bounds of the write outage, where known. */
export function outageBounds(recovery: Recovery): { leastMs?: number; mostMs?: number } {
  const { stopped, resumed, meanwhile } = recovery
  const leastMs = resumed.earliestMs - stopped.latestMs
  return {
    ...(leastMs >= 1000 && meanwhile !== 'writes' && { leastMs }),
    ...(stopped.earliestMs !== undefined &&
      resumed.latestMs !== undefined && { mostMs: resumed.latestMs - stopped.earliestMs }),
  }
}

/**
 * Returns a time at which a member still had a leader, given that it reported losing the leader at `lostMs`. A leader
 * without quorum steps down within two election timeouts (1 s each by default), and a follower notices within two more.
 * The remaining 6 s allow for clock skew on the host. Source: etcd, "Tuning", and `tickHeartbeat` in raft.go.
 */
export const ledUntil = (lostMs: number): number => lostMs - 10_000

/** Returns the time window in which the lost writes were made, or undefined if none were lost. */
export function lostWindow(recovery: Recovery): { fromMs: number | undefined; untilMs: number } | undefined {
  const { source, stopped } = recovery
  if (source === undefined || source.undone || (source.lost === 0 && source.whyMore === '')) return undefined
  const fromMs = source.wholeUntilMs ?? source.takenMs ?? source.ledUntilMs
  return { fromMs: recovery.wrongData || source.isApart ? undefined : fromMs, untilMs: stopped.latestMs }
}

function windowText(recovery: Recovery): string {
  const { fromMs, untilMs } = lostWindow(recovery) ?? {}
  if (untilMs === undefined) return ''
  const about = recovery.source?.kind === 'snapshot' ? '' : 'about '
  return fromMs === undefined
    ? `, made before ${utc(untilMs)}`
    : `, made between ${about}${utc(fromMs)} and ${utc(untilMs)}`
}

/** Returns the opening line of a report. */
export const recoveryHeadline = (recovery: Recovery): string =>
  `${isPlanned(recovery) ? `Planned ${plannedWork(recovery)}` : `Recovery from ${recovery.wrongData ? 'wrong data' : 'quorum loss'}`}. Outage: ${outageText(recovery)}. Lost: ${lossText(recovery)}${windowText(recovery)}.`

const estimateSources = { log: "a member's log", changes: 'the continuous backup' }

/** Returns the best estimate of the outage. If its basis is `observation`, nothing dates the start, and it is a minimum. */
export function outageEstimate(recovery: Recovery) {
  const { leaderLost, stopped, resumed, planned, meanwhile } = recovery
  const { leastMs, mostMs = Infinity } = outageBounds(recovery)
  const since = (startMs = NaN) => (meanwhile === 'writes' ? NaN : (resumed.latestMs ?? NaN) - startMs)
  const estimates = [
    { basis: 'stop', ms: planned ? since(stopped.earliestMs) : NaN },
    { basis: 'log', ms: since(leaderLost?.atMs) },
    { basis: 'changes', ms: stopped.by === 'changes' ? since(stopped.earliestMs) : NaN },
    { basis: 'observation', ms: leastMs ?? NaN },
  ] as const
  return estimates.find(({ ms }) => ms >= (leastMs ?? 0) && ms <= mostMs)
}

export function outageText(recovery: Recovery): string {
  const [{ meanwhile }, { leastMs, mostMs }] = [recovery, outageBounds(recovery)]
  const limits = [
    leastMs !== undefined &&
      `at least ${elapsed(leastMs)}${meanwhile === 'notWatched' ? ' (unless the cluster was up between checks)' : ''}`,
    mostMs !== undefined && `at most ${elapsed(mostMs)}`,
  ].filter(Boolean)
  const { ms = 0, basis } = outageEstimate(recovery) ?? {}
  const likely =
    basis === 'log' || basis === 'changes'
      ? `about ${elapsed(ms)} according to ${estimateSources[basis]}; `
      : ''
  return `${likely}${limits.join(', ') || 'duration unknown'}${meanwhile === 'writes' ? '; some writes succeeded in between' : ''}`
}

const quorumProofs = {
  log: 'a member still had a leader',
  changes: 'continuous backup',
  run: 'an earlier run saw quorum',
  backup: 'last backup',
}

export function stoppedWording({
  stopped: { earliestMs, latestMs, by, run },
  leaderLost,
  planned,
}: Recovery): Wording {
  if (planned)
    return [
      `between ${utc(earliestMs ?? latestMs)} and ${utc(latestMs)}, when `,
      run ? { quoted: run } : 'the run',
      ' stopped the members.',
    ]
  const observed = [`${utc(latestMs)} (first observed`, ...(run ? [' by ', { quoted: run }] : [])]
  const limits =
    earliestMs === undefined
      ? ['before ', ...observed, '); how much earlier is unknown.']
      : [`between ${utc(earliestMs)} (${quorumProofs[by ?? 'backup']}) and `, ...observed, ').']
  if (leaderLost === undefined) return limits
  return [
    ...limits,
    ' According to its log, ',
    { quoted: leaderLost.member },
    ` lost its leader at ${utc(leaderLost.atMs)}.`,
  ]
}

function resumedText({ resumed: { earliestMs, latestMs }, apiReadyMs }: Recovery): string {
  if (latestMs === undefined)
    return `unknown: the run did not observe a successful write. Writes were not possible at ${utc(earliestMs)}.`
  const api = apiReadyMs === undefined ? '' : ` The Kubernetes API servers were ready at ${utc(apiReadyMs)}.`
  return `between ${utc(earliestMs)} and ${utc(latestMs)}.${api}`
}

function sourceWording({ source, stopped, planned }: Recovery): Wording {
  if (source === undefined) return ['nothing: the run did not replace any data.']
  const { kind, place, revision, takenMs, wholeUntilMs, undone } = source
  const age =
    takenMs === undefined
      ? 'age unknown'
      : `taken at ${utc(takenMs)}, ${elapsed(Math.max(0, stopped.latestMs - takenMs))} before the ${planned ? 'cluster was stopped' : 'outage was first observed'}`
  return [
    { snapshot: 'the snapshot ', survivor: 'the data of survivor ', database: 'the database of ' }[kind],
    { quoted: place },
    ...(source.cluster === undefined ? [] : [' of the cluster ', { quoted: source.cluster }]),
    revision === undefined || wholeUntilMs !== undefined ? '' : `, revision ${revision}`,
    kind === 'snapshot' ? `, ${age}.` : ', as the member left it.',
    wholeUntilMs === undefined
      ? ''
      : ` With the continuous backup, the data is complete up to ${utc(wholeUntilMs)}, revision ${revision}.`,
    undone
      ? ' The rollback removed the restored data.'
      : ` ${source.leases ? leaseTexts[source.leases] : revivedLeases}`,
  ]
}

export function lossText({ source, whyStartLoses }: Recovery): string {
  if (whyStartLoses) return lostAmountText(lossOf(0, whyStartLoses), false)
  if (source === undefined || source.undone) return 'nothing due to this run'
  return lostAmountText(lossOf(source.lost, source.whyMore), source.kind === 'survivor')
}

export function lossWording(recovery: Recovery): Wording {
  const { source, whyStartLoses } = recovery
  if (whyStartLoses) return [`${lossText(recovery)}. `, { quoted: whyStartLoses }]
  if (source === undefined || source.undone) return [`${lossText(recovery)}.`]
  const { revision, lost, whyMore, objects, givenUp } = source
  // The revisions of the replaced data belong to another history.
  const after =
    revision === undefined || recovery.wrongData || source.isApart || (lost === 0 && whyMore === '')
      ? ''
      : `, after revision ${revision}`
  const why = whyMore === '' ? [] : [' ', { quoted: whyMore }]
  return [
    `${lossText(recovery)}${after}${windowText(recovery)}.`,
    ...why,
    ...(givenUp ? [' Given up, but not deleted: ', { quoted: givenUp.join(', and ') }, '.'] : []),
    ...(objects === undefined ? [] : objectWording(objects)),
  ]
}

function objectWording({ lost, revived, why }: NonNullable<RecoverySource['objects']>): Wording {
  const counts = ` Kubernetes objects: ${why === '' ? '' : 'at least '}${lost} lost, ${countOf(revived, 'deleted object')} reappeared.`
  if (why === '') return [counts]
  return [lost + revived === 0 ? ' Kubernetes objects: unknown. ' : `${counts} `, { quoted: why }]
}

function utc(ms: number): string {
  const date = new Date(ms)
  return Number.isNaN(date.getTime()) ? '?' : `${date.toISOString().slice(0, 19).replace('T', ' ')} UTC`
}

/** True if an inspection shows quorum and no alarms. Earlier releases do not report `quorumLives`. */
export function acceptsWrites(output: unknown): boolean {
  const { quorumLives, leader, margin, alarms } = recordOf(output)
  const led = typeof leader === 'string' && leader !== '' && typeof margin === 'number' && margin >= 0
  return (
    (quorumLives === undefined ? led : quorumLives === 'yes') && Array.isArray(alarms) && alarms.length === 0
  )
}

/** Removes the outputs that describe data loss, because the recovery statistics already report it. */
export const withoutLossOutputs = <Value>(
  outputs: Readonly<Record<string, Value>>,
): Readonly<Record<string, Value>> =>
  Object.fromEntries(
    Object.entries(outputs).filter(([name]) => !['lost', 'lostRevisions', 'entriesLost'].includes(name)),
  )
