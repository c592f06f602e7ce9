import { z } from 'zod'
import { type Answer, no, unknown, yes } from '../../common/answer.ts'
import { ActionError } from '../../common/failure.ts'
import { type RemoteHost, whyFailed } from '../../host/ssh/remote-host.ts'
import { type DataPlace, logApart, logWithin } from '../../host/files/names.ts'
import { entryFunctions } from '../../host/inspect/place-functions.ts'
import { movingMark, newestSegment } from './scripts.ts'
import { pythonFunction } from '../../host/files/shell-functions.ts'
import { type Identity, readIdentity } from './wal-head.ts'

/** A data directory on a host. */
export interface DataDirectory {
  readonly path: string
  /** The directory of its write-ahead log. */
  readonly log: string
  /** The IDs of its member and cluster. Missing if it has no readable log, or is `partial`. */
  readonly identity?: Identity
  /** `yes` if a process has its database open. */
  readonly open: 'yes' | 'no' | 'unknown'
  /** It is known to have no data. `lost+found` and Quorate's own copies in it are no data. */
  readonly empty: boolean
  /** Why its content is unknown, as a sentence. */
  readonly unreadable?: string
  /** A move was interrupted, so a part of the data is in another directory. */
  readonly partial?: true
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
  /** Directories that Quorate set aside or has not activated yet: `DATADIR.quorate-…` or `DATADIR/.quorate-…`. */
  readonly aside: readonly DataDirectory[]
}

/** Finds etcd's data directory on a host, and the directories that Quorate keeps beside or inside it. */
export async function readDataDirectories(host: RemoteHost, place: DataPlace): Promise<DataDirectories> {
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
  const found = exited.stdout
    .split('\n')
    .filter(Boolean)
    .map((text) => parseLine(text, host.name))
  const inPlace = found.find(({ path }) => path === dataDir)
  return { ...(inPlace && { inPlace }), aside: found.filter(({ path }) => path !== dataDir) }
}

/** Tells whether the data directory of a host has data. */
export function hasData({ inPlace }: DataDirectories, host: string): Answer {
  if (inPlace?.unreadable !== undefined) return unknown(inPlace.unreadable)
  return inPlace && !inPlace.empty ? yes : no(`${host} has no data.`)
}

/** Tells whether no process has the database in the data directory open. */
export function isClosed({ inPlace }: DataDirectories, host: string): Answer {
  if (!inPlace || inPlace.open === 'no') return yes
  const where = `${inPlace.path} on ${host}`
  if (inPlace.open === 'yes')
    return no(`${where} is in use: a process has its database open. Stop etcd there first.`)
  return unknown(inPlace.unreadable ?? `It is unknown whether ${where} is in use: install flock there.`)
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
  z.enum(['empty', 'filled', 'partial']),
  z.string(),
  z.string().regex(/^[0-9a-f]*$/),
])

function parseLine(text: string, host: string): DataDirectory {
  const [path, log, open, content, hidden, head] = line.parse(text.split('\t'))
  if (hidden !== '') {
    const unreadable = `It is unknown whether ${path} on ${host} has data, because ${hidden} cannot be read. Check that its disk is mounted, and that the SSH user may read it or has ssh.sudo in the inventory.`
    return { path, log, open: 'unknown', empty: false, unreadable }
  }
  if (content === 'partial') return { path, log, open, empty: false, partial: true }
  const identity = readIdentity(Buffer.from(head, 'hex'))
  return { path, log, open, empty: content === 'empty', ...(identity && { identity }) }
}

/**
 * Prints a line for each directory, for `parseLine`. A log without a data directory counts too, because etcd would
 * start with it. Tests etcd's lock on the database file, because ports and process lists may belong to another program.
 * That test takes the lock for a moment. Tests take turns by a lock on the directory, or one would take the other for etcd.
 * Arguments: data directory, path of the log within it, directory of a log outside of it or "".
 */
const listScript = String.raw`${newestSegment}${entryFunctions}
data=$1 within=$2 apart=$3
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
# Fails and sets "hidden" if something keeps a path from being read. A name that is listed and does not exist is a link
# to nothing, or a file system that has failed.
is_visible() {
  hidden=$1
  while [ -n "$hidden" ] && [ ! -e "$hidden" ]; do
    for listed in "$hidden"*; do [ "$listed" != "$hidden" ] || return 1; done
    hidden=${'$'}{hidden%/*}
  done
  if [ -d "$hidden" ]; then
    [ -x "$hidden" ] || return 1
    [ "$hidden" != "$1" ] || ls "$1/." >/dev/null 2>&1 || return 1
  fi
  hidden=
}
tell() {
  is_visible "$1" && is_visible "$1/member/snap" && is_visible "$2"
  newest_in "$2"
  [ -z "$newest" ] || [ -r "$newest" ] || hidden=$newest
  [ -e "$1" ] || [ -n "$newest$hidden$3" ] || return 0
  head=
  [ -z "$newest" ] || head=$(dd if="$newest" bs=1024 count=1 2>/dev/null | od -An -v -tx1 | tr -d ' \n')
  content=filled
  [ ! -d "$1" ] || [ -n "$newest" ] || holds_data "$1" || content=empty
  for mark in "$1/${movingMark}" "$2/${movingMark}" "$1"/.quorate-*/${movingMark} "$2"/.quorate-*/${movingMark}; do
    [ ! -e "$mark" ] || content=partial
  done
  printf '%s\t%s\t%s\t%s\t%s\t%s\n' "$1" "$2" "$(opened "$1")" "$content" "$hidden" "$head"
}
tell "$data" "${'$'}{apart:-$data$within}"
for path in "$data".quorate-* "$data"/.quorate-*; do
  suffix=${'$'}{path#"$data"}
  suffix=${'$'}{suffix#/}
  find_kept "$data" "$suffix" && [ "$kept_dir" = "$path" ] || continue
  if [ -n "$apart" ] && find_kept "$apart" "$suffix"; then tell "$path" "$kept_dir"; else tell "$path" "$path$within"; fi
done
[ -z "$apart" ] || for path in "$apart".quorate-* "$apart"/.quorate-*; do
  suffix=${'$'}{path#"$apart"}
  suffix=${'$'}{suffix#/}
  [ ! -d "$path" ] || find_kept "$data" "$suffix" || tell "$data$suffix" "$path" always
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
