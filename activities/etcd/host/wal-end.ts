import { ActionError } from '../../common/failure.ts'
import type { RemoteHost } from '../../host/ssh/remote-host.ts'
import { readBytes } from '../../host/ssh/streams.ts'
import { shellScript } from '../../common/shell-script.ts'
import { fieldsOf, frameAt, recordOf } from './wal-head.ts'
import { askScript } from './ask.ts'

/** The Raft position at the end of a member's write-ahead log. */
export interface WalEnd {
  /** The term of the last entry; 0 if the newest segment has no entry yet. */
  readonly term: number
  /** The index of the last entry. */
  readonly index: number
  /** The last commit index in the newest segment; 0 if it has none. */
  readonly commit: number
}

/** Reads the end of the WAL in a directory. Throws `ActionError` if there is no WAL. */
export async function readWalEnd(host: RemoteHost, log: string, signal: AbortSignal): Promise<WalEnd> {
  const { code, stdout } = await askScript(host, newestScript, [log])
  const path = stdout.trim()
  if (code !== 0 || path === '') throw new ActionError(`${log} on ${host.name} contains no WAL.`)
  const reader = walReader(path)
  await readBytes(host, ['cat', '--', path], reader.take, signal)
  return reader.end()
}

/** Parses a segment in chunks. `take` returns false after the last record. */
export function walReader(path: string) {
  let rest = Buffer.alloc(0)
  let over = false
  let end: WalEnd = { term: 0, index: indexBefore(path), commit: 0 }
  return {
    take(chunk: Buffer): boolean {
      rest = Buffer.concat([rest, chunk])
      let at = 0
      while (!over) {
        const frame = frameAt(rest, at)
        if (frame === 'more') break
        const next = frame === 'end' ? undefined : withRecord(end, frame.bytes)
        if (frame === 'end' || next === undefined) over = true
        else [end, at] = [next, frame.next]
      }
      rest = rest.subarray(at)
      return !over
    },
    end: () => end,
  }
}

/** Returns the index that precedes a segment's first entry. The segment's name ends with the first entry's index. */
function indexBefore(path: string): number {
  const [, index] = /-([0-9a-f]{16})\.wal$/.exec(path) ?? []
  return index === undefined ? 0 : Math.max(0, Number.parseInt(index, 16) - 1)
}

const kinds = { entry: 2n, state: 3n, others: [1n, 4n, 5n] } as const

/** Applies a record to the log position. Returns undefined for an incomplete record, which marks the end of the log. */
function withRecord(end: WalEnd, frame: Buffer): WalEnd | undefined {
  const { type, data } = recordOf(frame)
  if (typeof type !== 'bigint') return undefined
  if (type === kinds.entry && data) {
    const fields = fieldsOf(data)
    return { ...end, term: number(fields.get(2)), index: number(fields.get(3)) }
  }
  if (type === kinds.state && data) return { ...end, commit: number(fieldsOf(data).get(3)) }
  return kinds.others.some((other) => other === type) ? end : undefined
}

function number(field: bigint | Buffer | undefined): number {
  return typeof field === 'bigint' ? Number(field) : 0
}

const newestScript = String.raw`${shellScript('etcd/host/newest-segment-function.sh')}
newest_in "$1"
printf '%s\n' "$newest"
`
