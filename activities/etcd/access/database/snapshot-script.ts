import { z } from 'zod'
import { tryParseJson } from '../../../common/as-json.ts'
import { ActionError } from '../../../common/failure.ts'
import { redactedEnd } from '../../../common/redact/secrets.ts'

/** The snapshot metadata that `verify_snapshot` prints. */
export type SnapshotFacts = ReturnType<typeof snapshotFacts>

/** The output of `etcdutl snapshot status -w json`. */
export const snapshotStatus = z.object({
  hash: z.number(),
  revision: z.number(),
  totalKey: z.number(),
  version: z.string().default(''),
})

/** Extracts the two `verify_snapshot` lines from a script's output. Throws `ActionError` if they are missing. */
export function snapshotFacts(lines: readonly string[], host: string) {
  const [, size, sha256 = ''] = /^(\d+) ([0-9a-f]{64})$/.exec(lineOf(lines, 'verified')) ?? []
  const read = snapshotStatus.safeParse(tryParseJson(lineOf(lines, 'status')))
  if (size === undefined || !read.success) throw unexpected(lines, host)
  const { hash, revision, totalKey, version } = read.data
  return {
    revision,
    /** The count from `snapshot status`: keys in etcd 3.6 and later, entries in all buckets in earlier versions. */
    totalKey,
    sha256,
    /** Hash of the whole database, eight hex digits. */
    hash: hex32(hash),
    /** Storage version of the data, such as 3.6.0; "" before etcd 3.6. */
    storageVersion: version,
    sizeBytes: Number(size),
  }
}

/** Returns the revision from the `status` line of a script's output. Throws `ActionError` if it is missing. */
export function snapshotRevision(lines: readonly string[], host: string): number {
  const read = snapshotStatus.pick({ revision: true }).safeParse(tryParseJson(lineOf(lines, 'status')))
  if (read.success) return read.data.revision
  throw unexpected(lines, host)
}

const unexpected = (lines: readonly string[], host: string): ActionError =>
  new ActionError(
    `Unexpected output from the snapshot script on ${host}: ${redactedEnd(lines.join(' | '), 500)}`,
  )

/** Returns the rest of the first line that starts with `word`, or "" if there is none. */
export function lineOf(lines: readonly string[], word: string): string {
  return lines.find((line) => line.startsWith(`${word} `))?.slice(word.length + 1) ?? ''
}

/** Formats a 32-bit hash as eight hex digits. */
export function hex32(value: number): string {
  return value.toString(16).padStart(8, '0')
}

/** The output of `etcdctl endpoint hashkv -w json`. */
export const keysHash = z.tuple([
  z.object({ HashKV: z.object({ hash: z.number().default(0), compact_revision: z.number().default(0) }) }),
])
