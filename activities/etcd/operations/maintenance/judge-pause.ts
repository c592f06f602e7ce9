import { durationText } from '../../../../dsl/util/duration.ts'
import { consequence, type FoundConsequence } from '../../../common/consequence-schema.ts'

/** The measurements of one member. */
export interface PauseEvidence {
  readonly inUseBytes: number
  /** How long the member took to read its whole database. Undefined if it did not respond. */
  readonly scanMs: number | undefined
  /** The mean duration of its defragmentations since it started. 0 if none is known. */
  readonly earlierMs: number
}

/** `shortestMs` is the shortest TTL of the leases that were read, or 0 if there is none. */
export type LiveLeases =
  | { readonly is: 'read'; readonly shortestMs: number; readonly unread: number }
  | { readonly is: 'unknown'; readonly why: string }

/** `pauseMs` is 0 if unknown. */
type MemberPause = { readonly name: string; readonly pauseMs: number }

/**
 * A defragmentation inserts every entry into a new file (etcd 3.6, `defragdb` in storage/backend/backend.go). The scan
 * stands for the cost per entry. The write rate is assumed, because a plan must not write.
 * test/campaign/maintenance-pause.test.ts compares the result with real pauses.
 */
const scansPerCopy = 3
const mebibytesPerSecond = 50

const method = `Each estimate is ${scansPerCopy} times a timed scan of the database, plus writing the space in use at an assumed ${mebibytesPerSecond} MiB/s, and at least the mean of the member's earlier defragmentations. Compaction can shorten the pause.`

/** Returns the pause rounded up to whole seconds, or 0 if unknown. */
export function estimatePauseMs({ inUseBytes, scanMs, earlierMs }: PauseEvidence): number {
  if (scanMs === undefined) return 0
  const writeMs = (1000 * inUseBytes) / (mebibytesPerSecond * 2 ** 20)
  return 1000 * Math.ceil(Math.max(scansPerCopy * scanMs + writeMs, earlierMs) / 1000)
}

/** Describes the pauses, and warns unless they are known to fit within every lease. */
export function judgePauses(members: readonly MemberPause[], leases: LiveLeases): FoundConsequence[] {
  return [
    ...consequence('effect', 'pause', `Estimated pause for defragmentation: ${pausesText(members)}.`),
    ...consequence('note', 'pause-method', method),
    ...judgeLeases(members, leases),
  ]
}

function judgeLeases(members: readonly MemberPause[], leases: LiveLeases): FoundConsequence[] {
  if (leases.is === 'unknown') {
    const brief = 'The leases could not be read, so a pause may outlast one.'
    return consequence('warning', 'leases-unknown', `${brief} ${leases.why}`, brief)
  }
  const { shortestMs, unread } = leases
  if (shortestMs === 0) return consequence('note', 'no-leases', 'The cluster currently has no leases.')
  const ttl = `TTL ${durationText(shortestMs)}`
  const lease = `the shortest live lease (${ttl}${unread > 0 ? `; ${unread} that expire later were not read` : ''})`
  const risky = members.filter(({ pauseMs }) => pauseMs === 0 || pauseMs > shortestMs)
  if (risky.length === 0) return consequence('note', 'pause-within-lease', `No estimate exceeds ${lease}.`)
  return consequence(
    'warning',
    'pause-exceeds-lease',
    `Defragmentation may outlast ${lease}: ${pausesText(risky)}. Clients that stay connected to a paused member may lose their locks.`,
    `A pause may outlast a lease (${ttl}).`,
  )
}

const pausesText = (members: readonly MemberPause[]): string =>
  members
    .map(({ name, pauseMs }) => `${pauseMs > 0 ? durationText(pauseMs) : 'unknown'} on ${name}`)
    .join(', ')
