import { z } from 'zod'
import { jsonIn } from '../../common/as-json.ts'
import { ActionError } from '../../common/failure.ts'
import { redactedEnd } from '../../common/redact/secrets.ts'
import { digestFunction, pythonFunction } from '../../host/files/shell-functions.ts'

/** Prints the SHA-256 of a file without its last 32 bytes, and with them, after one pass. Arguments: file, its size. */
const bothDigests = String.raw`
import hashlib, sys
file, left, digest = open(sys.argv[1], "rb"), int(sys.argv[2]) - 32, hashlib.sha256()
for at in range(0, left, 65536):
  digest.update(file.read(min(65536, left - at)))
data = digest.hexdigest()
digest.update(file.read())
print("data %s\nwhole %s" % (data, digest.hexdigest()))
`

/**
 * Shell functions (POSIX sh) that check a snapshot file on its host. The caller sets `bin`, the directory of etcd's
 * programs, and defines `fail TEXT`, which must end the script.
 *
 *   bytes_of FILE                   prints the size of a file
 *   verify_snapshot FILE [SHA256]   prints `verified SIZE SHA256` and `status JSON`, or fails. Without Python, reads the file
 *                                   once more if its SHA-256 is not given
 *
 * A snapshot is a database, whose size is a multiple of 512 bytes, followed by its SHA-256. `verify_snapshot` checks that
 * SHA-256, because `etcdutl snapshot status` does not. That command opens the file read-only, so it can run at the same
 * time (`Status` in etcdutl/snapshot/v3_snapshot.go, 3.5 to 3.7).
 */
export const snapshotFunctions = String.raw`
${digestFunction}${pythonFunction}bytes_of() { wc -c <"$1" | tr -d ' '; }
snapshot_status() {
  if [ -x "$bin/etcdutl" ]; then "$bin/etcdutl" snapshot status -w json "$1"
  else ETCDCTL_API=3 "$bin/etcdctl" snapshot status -w json "$1" 2>/dev/null; fi
}
verify_snapshot() {
  [ -f "$1" ] || fail "there is no $1"
  size=$(bytes_of "$1")
  [ "$size" -gt 32 ] && [ $((size % 512)) -eq 32 ] || fail "the snapshot is incomplete: it is $size bytes long"
  expected=$(tail -c 32 "$1" | od -An -v -tx1 | tr -d ' \n')
  found=$(
    snapshot_status "$1" 2>&1 | sed 's/^/status /' &
    if ! in_python '${bothDigests}' "$1" "$size"; then
      { if [ -n "$2" ]; then echo "$2"; else digest <"$1"; fi; } | sed 's/^/whole /' &
      head -c $((size - 32)) "$1" | digest | sed 's/^/data /'
    fi
    wait
  )
  seen=$(echo "$found" | sed -n 's/^data //p')
  [ "$expected" = "$seen" ] || fail "the snapshot is damaged: its SHA-256 is $seen, and its last 32 bytes say $expected"
  why=$(echo "$found" | sed -n 's/^status //p' | tail -n 1)
  echo "$found" | grep '^status {' || fail "etcdutl cannot read the snapshot${'$'}{why:+: $why}"
  echo "verified $size $(echo "$found" | sed -n 's/^whole //p')"
}
`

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
