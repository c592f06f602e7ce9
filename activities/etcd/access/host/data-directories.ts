import { z } from 'zod'
import { type Answer, no, unknown, yes } from '../../../common/answer.ts'
import { ActionError } from '../../../common/failure.ts'
import type { RemoteHost } from '../../../host/ssh/remote-host.ts'
import { type DataLayout, externalWalDir, logWithin } from './names.ts'
import { shellScript } from '../../../common/shell-script.ts'
import { type Identity, readIdentity } from './wal-head.ts'
import { readOutput } from './ask.ts'

/** A data directory on a host. */
export interface DataDirectory {
  readonly path: string
  /** The directory of its write-ahead log. */
  readonly log: string
  /** Its member and cluster IDs. Undefined if it has no readable WAL or is `partial`. */
  readonly identity?: Identity
  /** `yes` if a process has its database open. */
  readonly open: 'yes' | 'no' | 'unknown'
  /** True if it is known to have no data. `lost+found` and Quorate's own copies inside it do not count as data. */
  readonly empty: boolean
  /** Why its content is unknown. */
  readonly unreadable?: string
  /** A move was interrupted, so part of the data is in another directory. */
  readonly partial?: true
}

/** The end of a write-ahead log. Logs only grow, so the longer of two copies is newer. */
export interface LogEnd {
  /** The name of the newest segment. Names sort by age. */
  readonly segment: string
  /** The number of non-zero bytes in that segment. etcd preallocates segments and fills them with zeros. */
  readonly written: number
}

export interface DataDirectories {
  /** The directory that etcd uses. */
  readonly inPlace?: DataDirectory
  /** Directories that Quorate moved aside or has not activated yet: `DATADIR.quorate-…` or `DATADIR/.quorate-…`. */
  readonly aside: readonly DataDirectory[]
}

/** Finds etcd's data directory on a host, and the directories that Quorate stores next to or inside it. */
export async function readDataDirectories(host: RemoteHost, place: DataLayout): Promise<DataDirectories> {
  const { dataDir } = place
  const words = [dataDir, logWithin(place), externalWalDir(place) ?? '']
  // The output contains the beginning of a segment, which may include keys and values.
  const found = (await readOutput(host, dataDir, listScript, words, { prints: 'data' }))
    .split('\n')
    .filter(Boolean)
    .map((text) => parseLine(text, host.name))
  const inPlace = found.find(({ path }) => path === dataDir)
  return { ...(inPlace && { inPlace }), aside: found.filter(({ path }) => path !== dataDir) }
}

/** Checks whether a host's data directory contains data. */
export function hasData({ inPlace }: DataDirectories, host: string): Answer {
  if (inPlace?.unreadable !== undefined) return unknown(inPlace.unreadable)
  return inPlace && !inPlace.empty ? yes : no(`${host} has no data.`)
}

/** Checks that no process has the data directory's database open. */
export function isClosed({ inPlace }: DataDirectories, host: string): Answer {
  if (!inPlace || inPlace.open === 'no') return yes
  const where = `${inPlace.path} on ${host}`
  if (inPlace.open === 'yes')
    return no(`${where} is in use: a process has its database open. Stop etcd on that host first.`)
  return unknown(
    inPlace.unreadable ?? `Could not determine whether ${where} is in use. Install flock on that host.`,
  )
}

/** Finds the end of the WAL in a directory by reading its newest segment. */
export async function logEnd(host: RemoteHost, path: string): Promise<LogEnd> {
  const output = await readOutput(host, `The WAL in ${path}`, logEndScript, [path], { timeoutMs: 60_000 })
  const [segment = '', written = ''] = output.trim().split(/\s+/)
  if (!/^\d+$/.test(written))
    throw new ActionError(`The WAL in ${path} on ${host.name} could not be read: no segment found.`)
  return { segment, written: Number(written) }
}

/** Compares two WAL ends for sorting. Negative if `a` is older. */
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
    const unreadable = `Could not determine whether ${path} on ${host} has data, because ${hidden} cannot be read. Check that its disk is mounted, and that the SSH user can read it or ssh.sudo is set in the inventory.`
    return { path, log, open: 'unknown', empty: false, unreadable }
  }
  if (content === 'partial') return { path, log, open, empty: false, partial: true }
  const identity = readIdentity(Buffer.from(head, 'hex'))
  return { path, log, open, empty: content === 'empty', ...(identity && { identity }) }
}

const listScript = shellScript('etcd/access/host/list-data-directories.sh')

const logEndScript = shellScript('etcd/access/host/log-end.sh')
