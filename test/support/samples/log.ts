import type { WalEntry, WalSegment } from '../../../activities/etcd/access/host/wal-end.ts'

const field = (tag: readonly number[], bytes: Buffer) =>
  Buffer.concat([Buffer.from([...tag, bytes.length]), bytes])

const varint = (value: number): readonly number[] =>
  value < 128 ? [value] : [(value % 128) + 128, ...varint(Math.floor(value / 128))]

const put = (key: string, id = 0) =>
  Buffer.concat([
    field([0x22], field([0x0a], Buffer.from(key))),
    field([0xa2, 0x06], Buffer.from(id === 0 ? [] : [8, ...varint(id)])),
  ])

/**
 * Builds a write-ahead log. A letter writes that key, `.` is an election, and `-` removes a member. Entries after `|`
 * are not committed, and are from another leader. `ids` has the request ID of each letter.
 */
export function logOf(text: string, first = 1, ids: Readonly<Record<string, number>> = {}): WalSegment {
  const letters = text.replace('|', '').split('')
  const committed = `${text}|`.indexOf('|')
  const entries = letters.map((letter, at): WalEntry => {
    const data = /\w/.test(letter) ? put(letter, ids[letter]) : Buffer.from(letter === '-' ? [8, 1] : [])
    return { term: at < committed ? 2 : 3, index: first + at, changesMembers: letter === '-', data }
  })
  const commit = first - 1 + committed
  return { entries, end: { term: 2, index: first - 1 + entries.length, commit } }
}
