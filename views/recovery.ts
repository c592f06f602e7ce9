import { elapsed } from '../dsl/util/duration.ts'
import { recordOf } from '../dsl/util/json.ts'

/** The figures of a recovery, as the record shows them. Times are milliseconds since 1970 by the worker's clock. */
export interface Recovery {
  /** The members at the first look, grouped by their state. */
  readonly wrong: readonly { readonly members: readonly string[]; readonly state: string }[]
  /** The run has stopped the cluster itself, within `stopped`. */
  readonly planned?: true
  /** The time or the revision that such a run was asked for. */
  readonly requested?: string | undefined
  /** Hosts that nobody heard from may have had a quorum among themselves. */
  readonly unproven: boolean
  /** When the cluster stopped taking writes. `by` is the evidence for the lower limit, by default the newest backup. */
  readonly stopped: TimeBounds & { readonly latestMs: number; readonly by?: 'changes' | 'log' | undefined }
  /** When a member lost its leader for good, by its log and the clock of its host. */
  readonly leaderLost?: { readonly member: string; readonly atMs: number } | undefined
  /** When it took writes again. Without `latestMs` the run never saw that. */
  readonly resumed: TimeBounds & { readonly earliestMs: number }
  /** What a probe saw before etcd was started. Without one, the cluster may have served between two looks. */
  readonly meanwhile: 'noWrite' | 'writes' | 'notWatched'
  /** When all API servers of Kubernetes were seen ready again. */
  readonly apiReadyMs?: number | undefined
  /** The data that the run put in place. Missing if it put none. */
  readonly source?: RecoverySource | undefined
  /** The cluster at the last look, as a sentence. */
  readonly now: string
}

export interface TimeBounds {
  readonly earliestMs?: number | undefined
  readonly latestMs?: number | undefined
}

export interface RecoverySource {
  readonly kind: 'snapshot' | 'survivor'
  /** `HOST:PATH` of the snapshot, or `MEMBER on HOST`. */
  readonly place: string
  readonly revision?: number | undefined
  readonly takenMs?: number | undefined
  /** With a continuous backup: the data has every write that was acknowledged before this time. */
  readonly wholeUntilMs?: number | undefined
  /** For a survivor: it has the writes up to about this time, when it last had a leader. */
  readonly ledUntilMs?: number | undefined
  /** A rollback took the data away again. */
  readonly undone: boolean
  /** The revisions of a snapshot, or the log entries of a survivor, that are known to be lost. */
  readonly lost: number
  /** Why more may be lost; "" if nothing more is. */
  readonly whyMore: string
  /** The numbers of Kubernetes objects that are lost, and that exist again. `why` says what was not compared. */
  readonly objects?: { readonly lost: number; readonly revived: number; readonly why: string } | undefined
}

/** etcd stores the TTL of a lease, not its expiry. Source: etcd, `lessor.initAndRecover` in server/lease/lessor.go. */
export const revivedLeases =
  'Leases that expired or were revoked after the restored state are back with their keys and can last a full TTL, so a former holder of a lock may hold it again.'

/** A sentence in parts. Plain strings are Quorate's own words. `quoted` may come from a host or a person. */
export type Wording = readonly (string | { readonly quoted: string })[]

export const wordingText = (wording: Wording): string =>
  wording.map((part) => (typeof part === 'string' ? part : part.quoted)).join('')

/** The answers about a recovery, each with its heading. Reports, the terminal, chat and notices all show these. */
export const recoveryFacts = (recovery: Recovery): readonly (readonly [name: string, Wording])[] => [
  ['What was wrong', wrongWording(recovery)],
  ['Without writes', [`${outageText(recovery)}.`]],
  ['Writes stopped', stoppedWording(recovery)],
  ['Writes resumed', [resumedText(recovery)]],
  ['Restored from', sourceWording(recovery)],
  ['Lost', lossWording(recovery)],
  ['Cluster now', [{ quoted: recovery.now }]],
]

export const recoveryLines = (recovery: Recovery): readonly string[] =>
  recoveryFacts(recovery).map(([name, wording]) => `${name}: ${wordingText(wording)}`)

/** The outage and the loss in a few words, for lists. */
export const recoveryInShort = (recovery: Recovery): string =>
  `without writes ${outageText(recovery)}; lost ${lossText(recovery.source)}`

function wrongWording({ wrong, unproven, planned, requested }: Recovery): Wording {
  if (planned)
    return ['Nothing: this was a planned restore', ...(requested ? [' to ', { quoted: requested }] : []), '.']
  const states = wrong.map(({ members, state }) => `${members.join(', ')}: ${state}`).join('; ')
  const quorum = unproven ? 'No member that could be reached had a quorum. ' : 'The quorum was lost. '
  return [quorum, { quoted: states }]
}

export const causeText = (recovery: Recovery): string =>
  recovery.planned
    ? `planned restore${recovery.requested ? ` to ${recovery.requested}` : ''}`
    : wordingText(wrongWording(recovery))

/** The limits of the time without writes, as far as they are known. */
export function outageBounds({ stopped, resumed, meanwhile }: Recovery): {
  leastMs?: number
  mostMs?: number
} {
  const leastMs = resumed.earliestMs - stopped.latestMs
  return {
    ...(leastMs >= 1000 && meanwhile !== 'writes' && { leastMs }),
    ...(stopped.earliestMs !== undefined &&
      resumed.latestMs !== undefined && { mostMs: resumed.latestMs - stopped.earliestMs }),
  }
}

/**
 * When a member still had a leader that it reported lost at `lostMs`. A leader without a quorum steps down within two election
 * timeouts, and a follower notices that within two more. One is 1 s by default. Source: etcd, "Tuning", and `tickHeartbeat` in
 * raft.go. The rest is for the clock of the host.
 */
export const ledUntil = (lostMs: number): number => lostMs - 10_000

/** The time in which the lost writes were made. Undefined if none are lost. */
export function lostWindow({
  source,
  stopped,
}: Recovery): { fromMs?: number | undefined; untilMs?: number } | undefined {
  if (source === undefined || source.undone || (source.lost === 0 && source.whyMore === '')) return undefined
  return { fromMs: source.wholeUntilMs ?? source.takenMs ?? source.ledUntilMs, untilMs: stopped.latestMs }
}

function windowText(recovery: Recovery): string {
  const { fromMs, untilMs } = lostWindow(recovery) ?? {}
  if (untilMs === undefined) return ''
  const about = recovery.source?.kind === 'survivor' ? 'about ' : ''
  return fromMs === undefined
    ? `, made before ${utc(untilMs)}`
    : `, made between ${about}${utc(fromMs)} and ${utc(untilMs)}`
}

/** The first words of a report. */
export const recoveryHeadline = (recovery: Recovery): string =>
  `${recovery.planned ? 'Planned restore' : 'Recovery of a lost quorum'}. Outage: ${outageText(recovery)}. Lost: ${lossText(recovery.source)}${windowText(recovery)}.`

export function outageText(recovery: Recovery): string {
  const [{ meanwhile }, { leastMs, mostMs }] = [recovery, outageBounds(recovery)]
  const limits = [
    leastMs !== undefined &&
      `at least ${elapsed(leastMs)}${meanwhile === 'notWatched' ? ' (unless it served between two looks)' : ''}`,
    mostMs !== undefined && `at most ${elapsed(mostMs)}`,
  ].filter(Boolean)
  const { leaderLost, resumed, planned } = recovery
  const sinceLossMs =
    planned || meanwhile === 'writes' ? NaN : (resumed.latestMs ?? NaN) - (leaderLost?.atMs ?? NaN)
  const likely =
    sinceLossMs > (leastMs ?? 0) && sinceLossMs <= (mostMs ?? Infinity)
      ? `about ${elapsed(sinceLossMs)} by a member's log; `
      : ''
  return `${likely}${limits.join(', ') || 'for a time that is not known'}${meanwhile === 'writes' ? '; it took some in between' : ''}`
}

function stoppedWording({ stopped: { earliestMs, latestMs, by }, leaderLost, planned }: Recovery): Wording {
  if (planned)
    return [`between ${utc(earliestMs ?? latestMs)} and ${utc(latestMs)}, when the run stopped the members.`]
  const limits =
    earliestMs === undefined
      ? `before ${utc(latestMs)} (the first look); how long before is not known.`
      : `between ${utc(earliestMs)} (${by === 'log' ? 'a member had a leader' : by === 'changes' ? 'the continuous backup' : 'the last backup'}) and ${utc(latestMs)} (the first look).`
  if (leaderLost === undefined) return [limits]
  return [
    `${limits} By its own log, `,
    { quoted: leaderLost.member },
    ` lost its leader at ${utc(leaderLost.atMs)}.`,
  ]
}

function resumedText({ resumed: { earliestMs, latestMs }, apiReadyMs }: Recovery): string {
  if (latestMs === undefined)
    return `not known: the run saw no write. None was possible at ${utc(earliestMs)}.`
  const api =
    apiReadyMs === undefined ? '' : ` The API servers of Kubernetes were ready at ${utc(apiReadyMs)}.`
  return `between ${utc(earliestMs)} and ${utc(latestMs)}.${api}`
}

function sourceWording({ source, stopped, planned }: Recovery): Wording {
  if (source === undefined) return ['nothing: the run replaced no data.']
  const { kind, place, revision, takenMs, wholeUntilMs, undone } = source
  const age =
    takenMs === undefined
      ? 'its age is not known'
      : `taken at ${utc(takenMs)}, ${elapsed(Math.max(0, stopped.latestMs - takenMs))} before the ${planned ? 'stop' : 'first look'}`
  return [
    kind === 'snapshot' ? 'the snapshot ' : 'the data of the survivor ',
    { quoted: place },
    revision === undefined || wholeUntilMs !== undefined ? '' : `, revision ${revision}`,
    kind === 'snapshot' ? `, ${age}.` : ', as the member left it.',
    wholeUntilMs === undefined
      ? ''
      : ` With the continuous backup, the data is whole up to ${utc(wholeUntilMs)}, revision ${revision}.`,
    undone ? ' The rollback took it away again.' : ` ${revivedLeases}`,
  ]
}

export function lossText(source: RecoverySource | undefined): string {
  if (source === undefined || source.undone) return 'nothing by this run'
  const { kind, lost, whyMore } = source
  const [one, many] = kind === 'snapshot' ? ['revision', 'revisions'] : ['log entry', 'log entries']
  const count = `${lost} ${lost === 1 ? one : many}`
  if (whyMore !== '') return `an unknown number of writes${lost === 0 ? '' : `, at least ${count}`}`
  return lost === 0 ? 'nothing' : count
}

export function lossWording(recovery: Recovery): Wording {
  const { source } = recovery
  if (source === undefined || source.undone) return [`${lossText(source)}.`]
  const { revision, lost, whyMore, objects } = source
  const after = revision === undefined || (lost === 0 && whyMore === '') ? '' : `, after revision ${revision}`
  const why = whyMore === '' ? [] : [' ', { quoted: whyMore }]
  return [
    `${lossText(source)}${after}${windowText(recovery)}.`,
    ...why,
    ...(objects === undefined ? [] : objectWording(objects)),
  ]
}

function objectWording({ lost, revived, why }: NonNullable<RecoverySource['objects']>): Wording {
  const counts = ` Kubernetes objects: ${why === '' ? '' : 'at least '}${lost} lost, ${revived} deleted ones exist again.`
  if (why === '') return [counts]
  return [lost + revived === 0 ? ' Kubernetes objects: not known. ' : `${counts} `, { quoted: why }]
}

function utc(ms: number): string {
  const date = new Date(ms)
  return Number.isNaN(date.getTime()) ? '?' : `${date.toISOString().slice(0, 19).replace('T', ' ')} UTC`
}

/** True if an output of `etcd.inspect` shows a quorum and no alarm. Released versions have no `quorumLives`. */
export function takesWrites(output: unknown): boolean {
  const { quorumLives, leader, margin, alarms } = recordOf(output)
  const led = typeof leader === 'string' && leader !== '' && typeof margin === 'number' && margin >= 0
  return (
    (quorumLives === undefined ? led : quorumLives === 'yes') && Array.isArray(alarms) && alarms.length === 0
  )
}

/** The outputs of a recovery without those about its loss, which its figures tell. */
export const besideRecovery = <Value>(
  outputs: Readonly<Record<string, Value>>,
): Readonly<Record<string, Value>> =>
  Object.fromEntries(
    Object.entries(outputs).filter(([name]) => !['lost', 'lostRevisions', 'entriesLost'].includes(name)),
  )
