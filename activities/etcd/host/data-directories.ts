import { z } from 'zod'
import { type Answer, no, unknown, yes } from '../../common/answer.ts'
import { ActionError } from '../../common/failure.ts'
import type { RemoteHost } from '../../host/ssh/remote-host.ts'
import { type DataPlace, logApart, logWithin } from '../../host/files/names.ts'
import { shellScript } from '../../common/shell-script.ts'
import { type Identity, readIdentity } from './wal-head.ts'
import { readOutput } from './ask.ts'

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
  const words = [dataDir, logWithin(place), logApart(place) ?? '']
  // The output contains the beginning of a segment, which may include keys and values.
  const found = (await readOutput(host, dataDir, listScript, words, { prints: 'data' }))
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
  const output = await readOutput(host, `The log ${path}`, logEndScript, [path], { timeoutMs: 60_000 })
  const [segment = '', written = ''] = output.trim().split(/\s+/)
  if (!/^\d+$/.test(written))
    throw new ActionError(`The log ${path} on ${host.name} could not be read: no segment.`)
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

const listScript = shellScript('etcd/host/list-data-directories.sh')

const logEndScript = shellScript('etcd/host/log-end.sh')
