import { z } from 'zod'
import { ActionError } from '../../common/failure.ts'
import { type RemoteHost, whyFailed } from '../ssh/remote-host.ts'
import { type DataPlace, logApart, logWithin } from './names.ts'
import { newestSegment } from './scripts.ts'
import { pythonFunction } from './shell-functions.ts'
import { type Identity, readIdentity } from './wal-head.ts'

/** A data directory on a host. */
export interface DataDirectory {
  readonly path: string
  /** The directory of its write-ahead log. */
  readonly log: string
  /** The IDs of its member and cluster. Missing if it has no readable log. */
  readonly identity?: Identity
  /** `yes` if a process has its database open. */
  readonly open: 'yes' | 'no' | 'unknown'
  readonly empty: boolean
}

/** The end of a write-ahead log. Logs only grow, so the longer one of two copies is newer. */
export interface LogEnd {
  /** The name of the newest segment. Names sort by age. */
  readonly segment: string
  /** The number of bytes in that segment that are not zero. etcd allocates segments ahead, filled with zeros. */
  readonly written: number
}

export interface DataDirectories {
  /** The directory that etcd uses. */
  readonly inPlace?: DataDirectory
  /** Directories that Quorate set aside or has not activated yet: `DATADIR.quorate-…`. */
  readonly aside: readonly DataDirectory[]
}

/** Finds etcd's data directory on a host, and the directories that Quorate keeps beside it. */
export async function dataDirectories(host: RemoteHost, place: DataPlace): Promise<DataDirectories> {
  const { dataDir } = place
  const exited = await host.exec({
    reads: true,
    // The output contains the beginning of a segment, which may include keys and values.
    prints: 'data',
    argv: ['sh', '-c', listScript, 'sh', dataDir, logWithin(place), logApart(place) ?? ''],
    privileged: true,
  })
  if (exited.code !== 0)
    throw new ActionError(`${dataDir} on ${host.name} could not be read: ${whyFailed(exited)}.`)
  const found = exited.stdout.split('\n').filter(Boolean).map(parseLine)
  const inPlace = found.find(({ path }) => path === dataDir)
  return { ...(inPlace && { inPlace }), aside: found.filter(({ path }) => path !== dataDir) }
}

/** Finds the end of the log in a directory. Reads its newest segment. */
export async function logEnd(host: RemoteHost, path: string): Promise<LogEnd> {
  const { code, stdout, stderr } = await host.exec({
    reads: true,
    argv: ['sh', '-c', logEndScript, 'sh', path],
    privileged: true,
    timeoutMs: 60_000,
  })
  const [segment = '', written = ''] = stdout.trim().split(/\s+/)
  if (code !== 0 || !/^\d+$/.test(written)) {
    throw new ActionError(
      `The log ${path} on ${host.name} could not be read: ${stderr.trim() || 'no segment'}.`,
    )
  }
  return { segment, written: Number(written) }
}

/** Compares two ends for sorting. Negative if `a` is older. */
export function compareLogEnds(a: LogEnd, b: LogEnd): number {
  if (a.segment !== b.segment) return a.segment < b.segment ? -1 : 1
  return a.written - b.written
}

const line = z.tuple([
  z.string(),
  z.string(),
  z.enum(['yes', 'no', 'unknown']),
  z.enum(['empty', 'filled']),
  z.string().regex(/^[0-9a-f]*$/),
])

function parseLine(text: string): DataDirectory {
  const [path, log, open, filled, head] = line.parse(text.split('\t'))
  const identity = readIdentity(Buffer.from(head, 'hex'))
  return { path, log, open, empty: filled === 'empty', ...(identity && { identity }) }
}

/**
 * Prints a line for each directory, for `parseLine`. A log without a data directory counts too, because etcd would
 * start with it. Tests etcd's lock on the database file, because ports and process lists may belong to another program.
 * That test takes the lock for a moment. Tests take turns by a lock on the directory, or one would take the other for etcd.
 * Arguments: data directory, path of the log within it, directory of a log outside of it or "".
 */
const listScript = String.raw`${newestSegment}
opened() {
  db=$1/member/snap/db
  [ -f "$db" ] || { echo no; return; }
  if command -v flock >/dev/null 2>&1; then flock -x 9 2>/dev/null; flock -n -x "$db" true
  elif command -v perl >/dev/null 2>&1; then
    perl -e 'use Fcntl ":flock"; open(D, "<&=9") and flock(D, LOCK_EX);
      open(F, "<", $ARGV[0]) or exit 2; exit(flock(F, LOCK_EX | LOCK_NB) ? 0 : 1)' "$db"
  elif command -v python3 >/dev/null 2>&1; then
    python3 -c 'import fcntl; fcntl.flock(9, fcntl.LOCK_EX)' 2>/dev/null
    python3 -c 'import fcntl, sys; fcntl.flock(open(sys.argv[1]), fcntl.LOCK_EX | fcntl.LOCK_NB)' "$db" 2>/dev/null
  else echo unknown; return; fi 9<"$1/member/snap"
  case $? in 0) echo no ;; 1) echo yes ;; *) echo unknown ;; esac
}
for path in "$1" "$1".quorate-*; do
  log=$path$2
  if [ -n "$3" ] && { [ "$path" = "$1" ] || [ -d "$3${'$'}{path#"$1"}" ]; }; then log=$3${'$'}{path#"$1"}; fi
  newest_in "$log"
  [ -e "$path" ] || [ -L "$path" ] || [ -n "$newest" ] || continue
  head=
  [ -z "$newest" ] || head=$(dd if="$newest" bs=1024 count=1 2>/dev/null | od -An -v -tx1 | tr -d ' \n')
  filled=filled
  [ ! -d "$path" ] || [ -n "$newest" ] || [ -n "$(ls -A "$path")" ] || filled=empty
  printf '%s\t%s\t%s\t%s\t%s\n' "$path" "$log" "$(opened "$path")" "$filled" "$head"
done
exit 0
`

/** Prints the number of bytes in a file that are not zero. */
const notZero = String.raw`
import sys
file, zeros = open(sys.argv[1], "rb"), bytes(65536)
print(sum(len(part) - part.count(0) for part in iter(lambda: file.read(65536), b"") if part != zeros))
`

const logEndScript = String.raw`${newestSegment}${pythonFunction}
newest_in "$1"
[ -n "$newest" ] || { echo "there is no segment in $1" >&2; exit 1; }
printf '%s ' "$(basename -- "$newest")"
in_python '${notZero}' "$newest" || LC_ALL=C tr -d '\000' <"$newest" | wc -c
`
