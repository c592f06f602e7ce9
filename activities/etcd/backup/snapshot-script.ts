import { z } from 'zod'
import { jsonIn } from '../../common/as-json.ts'
import { ActionError } from '../../common/failure.ts'
import { redactedEnd } from '../../common/redact/secrets.ts'

/** The facts about a snapshot file that `verify_snapshot` prints. */
export interface SnapshotFacts {
  readonly revision: number
  /** Count from `snapshot status`: keys since etcd 3.6, entries of all buckets before. */
  readonly totalKey: number
  /** Hash of the whole database, eight hex digits. */
  readonly hash: string
  /** Storage version of the data, such as 3.6.0; "" before etcd 3.6. */
  readonly storageVersion: string
  readonly sizeBytes: number
  readonly sha256: string
}

const status = z.object({
  hash: z.number(),
  revision: z.number(),
  totalKey: z.number(),
  version: z.string().default(''),
})

/** Parses the two lines of `verify_snapshot` in the output of a script. Throws `ActionError` if they are missing. */
export function snapshotFacts(lines: readonly string[], host: string): SnapshotFacts {
  const [, size, sha256 = ''] = /^(\d+) ([0-9a-f]{64})$/.exec(lineOf(lines, 'verified')) ?? []
  const read = status.safeParse(jsonIn(lineOf(lines, 'status')))
  if (size === undefined || !read.success) throw unexpected(lines, host)
  const { hash, revision, totalKey, version } = read.data
  return {
    revision,
    totalKey,
    sha256,
    hash: hex32(hash),
    storageVersion: version,
    sizeBytes: Number(size),
  }
}

/** Returns the revision in the line `status` of a script's output. Throws `ActionError` if it is missing. */
export function snapshotRevision(lines: readonly string[], host: string): number {
  const read = status.pick({ revision: true }).safeParse(jsonIn(lineOf(lines, 'status')))
  if (read.success) return read.data.revision
  throw unexpected(lines, host)
}

const unexpected = (lines: readonly string[], host: string): ActionError =>
  new ActionError(`Unexpected output about a snapshot on ${host}: ${redactedEnd(lines.join(' | '), 500)}`)

/** Returns the rest of the first line that begins with a word; "" if there is none. */
export function lineOf(lines: readonly string[], word: string): string {
  return lines.find((line) => line.startsWith(`${word} `))?.slice(word.length + 1) ?? ''
}

/** Formats a 32-bit hash as eight hex digits. */
export function hex32(value: number): string {
  return value.toString(16).padStart(8, '0')
}

/** The answer of `etcdctl endpoint hashkv -w json`. */
export const keysHash = z.tuple([
  z.object({ HashKV: z.object({ hash: z.number().default(0), compact_revision: z.number().default(0) }) }),
])
