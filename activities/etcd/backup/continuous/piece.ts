import { promisify } from 'node:util'
import { gunzip, gunzipSync, gzip } from 'node:zlib'
import { z } from 'zod'
import { tryParseJson } from '../../../common/as-json.ts'
import { collect } from '../../../common/in-order.ts'
import type { Transform } from '../snapshots/age.ts'
import { streamOf } from '../snapshots/unpack.ts'
import type { WatchedRevision } from '../../access/client/watch.ts'
import { sha256Of } from '../../../common/sha256.ts'
import { ActionError } from '../../../common/failure.ts'
import type { ReadableFiles } from '../snapshots/files.ts'

/**
 * A segment (`ChangeSegment`) is a file holding the changes for a range of revisions. See docs/reference/backup-storage.md for
 * the format.
 */

/** The base64-encoded key. A put also has the base64-encoded value, the lease and the version. */
const event = z.union([z.tuple([z.string()]), z.tuple([z.string(), z.string(), z.string(), z.int()])])

const changed = z.object({
  revision: z.int(),
  /** The revision was written between these two times. */
  afterMs: z.int(),
  beforeMs: z.int(),
  events: z.array(event),
})

export type ChangedRevision = z.output<typeof changed>

const content = z.object({
  quorate: z.literal('changes/1'),
  revisions: z.array(changed),
  /** TTLs, in seconds, of the leases first seen during this segment. */
  leases: z.record(z.string(), z.int()),
})

export type SegmentContent = Omit<z.output<typeof content>, 'quorate'>

/**
 * The fields encoded in a segment's file name. An empty segment has `first` greater than `last` and only advances the
 * time.
 */
export interface ChangeSegment {
  readonly name: string
  readonly first: number
  readonly last: number
  /** Every write acknowledged before this time has a revision of at most `last`. */
  readonly wholeMs: number
  /** The fingerprint (`eventsFingerprint`) of revision `last`, or `noMark`. */
  readonly mark: string
  readonly digest: string
  readonly isEncrypted: boolean
  readonly isArchive: boolean
}

export const byBeginning = (a: ChangeSegment, b: ChangeSegment): number =>
  a.first - b.first || Number(b.isArchive) - Number(a.isArchive) || a.last - b.last || a.wholeMs - b.wholeMs

export const noMark = '0'

export const eventsOf = ({ events }: WatchedRevision): ChangedRevision['events'] =>
  events.map(({ key, value, lease, version, isDelete }) =>
    isDelete ? [key.toString('base64')] : [key.toString('base64'), value.toString('base64'), lease, version],
  )

/** Fingerprints a revision's events, to distinguish two histories with the same revision number. */
export const eventsFingerprint = (events: ChangedRevision['events']): string =>
  sha256Of(JSON.stringify(events)).slice(0, 8)

/** Pads a revision so that names sort by last revision and a listing can start at a snapshot. */
export const paddedRevision = (revision: number): string => String(revision).padStart(16, '0')

export function parseSegmentName(name: string): ChangeSegment | undefined {
  const [, last, first, wholeMs, mark = '', digest = '', type] =
    /^(\d{16})-(\d{1,16})-(\d{1,15})-([\da-f]{1,8})-([\da-f]{16})\.(zip|json\.gz(?:\.age)?)$/.exec(name) ?? []
  if (last === undefined) return undefined
  const numbers = { first: Number(first), last: Number(last), wholeMs: Number(wholeMs) }
  return { name, ...numbers, mark, digest, isEncrypted: type === 'json.gz.age', isArchive: type === 'zip' }
}

/** Returns the name without its extension. */
export const segmentName = (
  { last, first, wholeMs, mark }: Pick<ChangeSegment, 'last' | 'first' | 'wholeMs' | 'mark'>,
  bytes: Buffer,
): string => [paddedRevision(last), first, wholeMs, mark, sha256Of(bytes).slice(0, 16)].join('-')

export interface TimeSpan {
  readonly fromMs: number
  readonly untilMs: number
}

/**
 * The maximum uncertainty in the time of a write. Point-in-time restore is unavailable for periods with a greater
 * uncertainty, such as when no worker was running.
 */
export const maxUncertaintyMs = 3000

/**
 * An empty file marks a period whose times cannot be restored. `untimed`: the times of its writes are too uncertain.
 * `skewed`: the worker's clock differed from the members'.
 */
export type SpanKind = 'untimed' | 'skewed'

export const spanName = (kind: SpanKind, { fromMs, untilMs }: TimeSpan): string =>
  `${kind}-${fromMs}-${untilMs}`

export function parseSpanName(name: string): (TimeSpan & { readonly kind: SpanKind }) | undefined {
  const [, kind, from, until] = /^(untimed|skewed)-(\d{1,15})-(\d{1,15})$/.exec(name) ?? []
  if (kind !== 'untimed' && kind !== 'skewed') return undefined
  return { kind, fromMs: Number(from), untilMs: Number(until) }
}

/** Thrown when a segment is missing, is damaged or conflicts with another. */
export class BrokenChain extends ActionError {}

export class DamagedSegment extends BrokenChain {
  readonly path: string

  constructor(files: Pick<ReadableFiles, 'label'>, path: string, why: string) {
    super(`${files.label(path)} is damaged: ${why}.`)
    this.path = path
  }
}

const transformed = async (bytes: Buffer, transform: Transform | undefined): Promise<Buffer> =>
  transform ? Buffer.concat(await collect(transform(streamOf([bytes])))) : bytes

export async function encodeSegment(
  { last, wholeMs, mark }: Pick<ChangeSegment, 'last' | 'wholeMs' | 'mark'>,
  changes: SegmentContent,
  encrypt: Transform | undefined,
): Promise<{ readonly name: string; readonly bytes: Buffer }> {
  const packed = await promisify(gzip)(JSON.stringify({ quorate: 'changes/1', ...changes }), { level: 1 })
  const bytes = await transformed(packed, encrypt)
  const first = changes.revisions[0]?.revision ?? last + 1
  return {
    name: `${segmentName({ last, first, wholeMs, mark }, bytes)}.json.gz${encrypt ? '.age' : ''}`,
    bytes,
  }
}

/** Node limits strings to 512 MiB. A single revision gets that large only if it deletes millions of keys. */
export const maxSegmentBytes = 500 * 2 ** 20

/** A day has 86,400 small segments, and the thread pool would take longer than the work. */
const unpacked = async (bytes: Buffer): Promise<Buffer> =>
  (bytes.length < 65_536 ? gunzipSync : promisify(gunzip))(bytes, { maxOutputLength: maxSegmentBytes })

/** Returns a segment's contents, or the reason it is damaged. Throws `ActionError` if it cannot be decrypted. */
export async function decodeSegment(
  piece: ChangeSegment,
  bytes: Buffer,
  decrypt: Transform | undefined,
): Promise<SegmentContent | string> {
  if (!sha256Of(bytes).startsWith(piece.digest)) return 'it was modified after it was written'
  const packed = await transformed(bytes, decrypt)
  const text = await unpacked(packed).catch(() => '')
  const { data } = content.safeParse(tryParseJson(text.toString()))
  if (data === undefined) return 'its contents cannot be read'
  const isAsNamed =
    data.revisions.length === piece.last - piece.first + 1 &&
    data.revisions.every(({ revision }, at) => revision === piece.first + at)
  return isAsNamed ? data : 'its revisions do not match its file name'
}
