import { Readable } from 'node:stream'
import { expect, test } from '@jest/globals'
import { collect } from '../../../common/in-order.ts'
import type { DestinationContext, StoredFiles } from '../snapshots/files.ts'
import type { BackupManifest } from '../snapshots/manifest.ts'
import { Lineage } from '../snapshots/timeline.ts'
import { readChangesUpTo, listSegments, unbroken } from './chain.ts'
import { encodeSegment } from './piece.ts'
import { pruneChains } from './upkeep.ts'

/** Builds a directory of segments from [first, last, value]. Each segment's timestamp equals its last revision. */
async function filesWith(directory: string, pieces: readonly (readonly [number, number, string?])[]) {
  const stored = new Map<string, Buffer>()
  for (const [first, last, value = 'v'] of pieces) {
    const revisions = Array.from({ length: last - first + 1 }, (_, at) => ({
      revision: first + at,
      afterMs: 0,
      beforeMs: 0,
      events: [['k', value, '0', 1] as [string, string, string, number]],
    }))
    const { name, bytes } = await encodeSegment(
      { last, wholeMs: last, mark: '0' },
      { revisions, leases: {} },
      undefined,
    )
    stored.set(name, bytes)
  }
  const files = {
    label: (path: string) => path,
    async *list(path: string, after = '') {
      yield* !path.endsWith('.changes')
        ? [...stored.keys()].filter((name) => name > after).toSorted()
        : [directory]
    },
    async *read(path: string) {
      yield stored.get(path.split('/').at(-1) ?? '')
    },
    remove: async (_: string, names: string[]) => names.every((name) => stored.delete(name)),
  }
  return { stored, files: files as unknown as StoredFiles }
}

const read = async (pieces: Parameters<typeof filesWith>[1]) => {
  const { files } = await filesWith('chain', pieces)
  const all = await collect(
    readChangesUpTo({ cluster: { name: 'demo' }, files, directory: 'chain', after: 4 }, 9),
  )
  return all.flatMap(({ revisions }) => revisions.map(({ revision }) => revision))
}

test.each<[string, Parameters<typeof filesWith>[1]]>([
  [
    'overlap the snapshot',
    [
      [1, 2],
      [3, 6],
      [7, 12],
    ],
  ],
  [
    'overlap each other and agree',
    [
      [5, 7],
      [5, 8],
      [7, 9],
    ],
  ],
  [
    'lie within another',
    [
      [5, 9],
      [6, 7],
    ],
  ],
  [
    'have no changes',
    [
      [5, 4],
      [5, 9],
      [10, 9],
    ],
  ],
  [
    'have a hole only later',
    [
      [5, 9],
      [20, 21],
    ],
  ],
])('pieces that %s give each revision once', async (_what, pieces) => {
  expect(await read(pieces)).toEqual([5, 6, 7, 8, 9])
})

test.each<[Parameters<typeof filesWith>[1], RegExp]>([
  [[[6, 9]], /revisions 5 to 5 are missing/],
  [
    [
      [5, 6],
      [9, 8],
    ],
    /revisions 7 to 8 are missing/,
  ],
  [[[5, 8]], /ends before revision 9/],
  [
    [
      [5, 7],
      [7, 9, 'other'],
    ],
    /overlaps another segment but has different changes for revision 7/,
  ],
])('a broken chain is refused (%#)', async (pieces, why) => {
  await expect(read(pieces)).rejects.toThrow(why)
})

test.each([
  ['after the last snapshot before the limit', [10, 20, 40], 35, [20, 30, 40]],
  ['after the oldest snapshot if all are newer', [30, 40], 25, [30, 40]],
  ['all that are newer than the limit', [40], 15, [20, 30, 40]],
  ['all while no snapshot is known', [], 35, [10, 20, 30, 40]],
])('the changes that stay are %s', async (_what, revisions, sinceMs, left) => {
  const { files, stored } = await filesWith('0000000000000-c1-1', [
    [2, 10],
    [11, 20],
    [21, 30],
    [31, 40],
  ])
  const snapshots = revisions.map(
    (revision) =>
      ({
        clusterId: 'c1',
        revision,
        takenAt: new Date(revision).toISOString(),
        endedAt: new Date(revision).toISOString(),
      }) as BackupManifest,
  )
  const context = { bucket: () => files } as unknown as DestinationContext
  await pruneChains(
    context,
    { name: 'demo' },
    { host: '@s3', directory: '' },
    { snapshots, lineage: new Lineage([], 'c1'), sinceMs },
  )
  expect([...stored.keys()].map((name) => Number.parseInt(name, 10))).toEqual(left)
})

test('a list does not end at an empty piece whose name sorts before that of its changes', async () => {
  const names = ['10-11-90000', '10-9-1000', '11-11-99000'].map(
    (start) => `${'0'.repeat(14)}${start}-0-${'a'.repeat(16)}.json.gz`,
  )
  const files = { list: () => Readable.from(names) } as unknown as StoredFiles
  const pieces = await listSegments(files, 'chain', 8, ({ wholeMs }) => wholeMs > 60_000)
  expect(unbroken(pieces, 8).hole).toBeUndefined()
})
