import { promisify } from 'node:util'
import { gunzip, gzip } from 'node:zlib'
import { z } from 'zod'
import { jsonIn } from '../../common/as-json.ts'
import { collect } from '../../common/in-order.ts'
import type { Transform } from '../backup/age.ts'
import { sha256Of } from '../backup/files.ts'
import { streamOf } from '../backup/unpack.ts'
import type { WatchedRevision } from '../client/watch.ts'

/** A piece is a file with the changes of some revisions. docs/backups.md describes the format. */

/** The key in base64. For a put also the value in base64, the lease and the version. */
const event = z.union([z.tuple([z.string()]), z.tuple([z.string(), z.string(), z.string(), z.int()])])

const changed = z.object({
  revision: z.int(),
  /** It was written between these times, by the worker's clock. */
  afterMs: z.int(),
  beforeMs: z.int(),
  events: z.array(event),
})

export type ChangedRevision = z.output<typeof changed>

const content = z.object({
  quorate: z.literal('changes/1'),
  revisions: z.array(changed),
  /** The lifetimes in seconds of the leases that were first seen meanwhile. */
  leases: z.record(z.string(), z.int()),
})

export type PieceContent = Omit<z.output<typeof content>, 'quorate'>

/** The facts in the file name of a piece. An empty piece has `first` greater than `last`, and only advances the time. */
export interface ChangePiece {
  readonly name: string
  readonly first: number
  readonly last: number
  /** Every write that was acknowledged before this time has at most the revision `last`. */
  readonly wholeMs: number
  /** The `markOf` the revision `last`, or `noMark`. */
  readonly mark: string
  readonly digest: string
  readonly isEncrypted: boolean
  readonly isArchive: boolean
}

export const byBeginning = (a: ChangePiece, b: ChangePiece): number =>
  a.first - b.first || Number(b.isArchive) - Number(a.isArchive) || a.last - b.last || a.wholeMs - b.wholeMs

export const noMark = '0'

export const eventsOf = ({ events }: WatchedRevision): ChangedRevision['events'] =>
  events.map(({ key, value, lease, version, isDelete }) =>
    isDelete ? [key.toString('base64')] : [key.toString('base64'), value.toString('base64'), lease, version],
  )

/** Tells two histories apart that have the same revision. */
export const markOf = (events: ChangedRevision['events']): string =>
  sha256Of(JSON.stringify(events)).slice(0, 8)

/** Names sort by their last revision, so a list can begin at a snapshot. */
export const paddedRevision = (revision: number): string => String(revision).padStart(16, '0')

export function pieceNamed(name: string): ChangePiece | undefined {
  const [, last, first, wholeMs, mark = '', digest = '', type] =
    /^(\d{16})-(\d{1,16})-(\d{1,15})-([\da-f]{1,8})-([\da-f]{16})\.(zip|json\.gz(?:\.age)?)$/.exec(name) ?? []
  if (last === undefined) return undefined
  const numbers = { first: Number(first), last: Number(last), wholeMs: Number(wholeMs) }
  return { name, ...numbers, mark, digest, isEncrypted: type === 'json.gz.age', isArchive: type === 'zip' }
}

/** Returns the name without its extension. */
export const pieceName = (
  { last, first, wholeMs, mark }: Pick<ChangePiece, 'last' | 'first' | 'wholeMs' | 'mark'>,
  bytes: Buffer,
): string => [paddedRevision(last), first, wholeMs, mark, sha256Of(bytes).slice(0, 16)].join('-')

export interface TimeSpan {
  readonly fromMs: number
  readonly untilMs: number
}

/** If the time of a write is less exact, as while no worker ran, no time in that span can be restored. */
export const mostUncertaintyMs = 3000

/** An empty file marks such a span, so that a list shows it. */
export const untimedName = ({ fromMs, untilMs }: TimeSpan): string => `untimed-${fromMs}-${untilMs}`

export function untimedNamed(name: string): TimeSpan | undefined {
  const [, from, until] = /^untimed-(\d{1,15})-(\d{1,15})$/.exec(name) ?? []
  return from === undefined ? undefined : { fromMs: Number(from), untilMs: Number(until) }
}

const transformed = async (bytes: Buffer, transform: Transform | undefined): Promise<Buffer> =>
  transform ? Buffer.concat(await collect(transform(streamOf([bytes])))) : bytes

export async function encodePiece(
  { last, wholeMs, mark }: Pick<ChangePiece, 'last' | 'wholeMs' | 'mark'>,
  changes: PieceContent,
  encrypt: Transform | undefined,
): Promise<{ readonly name: string; readonly bytes: Buffer }> {
  const packed = await promisify(gzip)(JSON.stringify({ quorate: 'changes/1', ...changes }), { level: 1 })
  const bytes = await transformed(packed, encrypt)
  const first = changes.revisions[0]?.revision ?? last + 1
  return {
    name: `${pieceName({ last, first, wholeMs, mark }, bytes)}.json.gz${encrypt ? '.age' : ''}`,
    bytes,
  }
}

/** Node's longest string has 512 MiB. One revision may be that large only if it deletes millions of keys. */
export const mostPieceBytes = 500 * 2 ** 20

/** Returns the content, or why the piece is damaged. Throws `ActionError` if it cannot be decrypted. */
export async function decodePiece(
  piece: ChangePiece,
  bytes: Buffer,
  decrypt: Transform | undefined,
): Promise<PieceContent | string> {
  if (!sha256Of(bytes).startsWith(piece.digest)) return 'it has changed since it was written'
  const packed = await transformed(bytes, decrypt)
  const text = await promisify(gunzip)(packed, { maxOutputLength: mostPieceBytes }).catch(() => '')
  const { data } = content.safeParse(jsonIn(text.toString()))
  if (data === undefined) return 'its content cannot be read'
  const isAsNamed =
    data.revisions.length === piece.last - piece.first + 1 &&
    data.revisions.every(({ revision }, at) => revision === piece.first + at)
  return isAsNamed ? data : 'it has other revisions than its name says'
}
