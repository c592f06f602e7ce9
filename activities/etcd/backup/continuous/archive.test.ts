import { expect, test } from '@jest/globals'
import fc from 'fast-check'
import { seed } from '../../../../test/support/breadth.ts'
import { ActionError } from '../../../common/failure.ts'
import { collect } from '../../../common/in-order.ts'
import type { StoredFiles } from '../snapshots/files.ts'
import { dueForMerging, mergeSegments } from './archive.ts'
import { readChangesUpTo, listSegments } from './chain.ts'
import { encodeSegment } from './piece.ts'

/** Builds an in-memory chain from revision 2, with one segment per second. `sizes` is the revision count of each. */
async function chainOf(sizes: readonly number[], { isLocked = false } = {}) {
  const stored = new Map<string, Buffer>()
  let last = 1
  for (const [at, size] of sizes.entries()) {
    const revisions = Array.from({ length: size }, () => ({
      revision: ++last,
      afterMs: 0,
      beforeMs: 0,
      events: [['k'] as [string]],
    }))
    const { name, bytes } = await encodeSegment(
      { last, wholeMs: 1000 * at, mark: '0' },
      { revisions, leases: {} },
      undefined,
    )
    stored.set(name, bytes)
  }
  const reads: string[] = []
  const files: StoredFiles = {
    label: (path) => path,
    size: async (path) => stored.get(path)?.length,
    async *list(_directory, after = '') {
      yield* [...stored.keys()].filter((name) => name > after).toSorted()
    },
    async *read(path) {
      reads.push(path)
      const bytes = stored.get(path)
      if (!bytes) throw new ActionError(`There is no ${path}.`)
      yield bytes
    },
    put: async (path, bytes) => void stored.set(path, bytes),
    remove: async (_directory, names) => !isLocked && names.every((name) => stored.delete(name)),
  }
  const merge = async () => {
    for (const run of dueForMerging(await listSegments(files, '', 0), Date.now()))
      await mergeSegments(files, '', run)
  }
  const read = (after: number) =>
    readChangesUpTo({ cluster: { name: 'demo' }, files, directory: '', after }, last)
  return { stored, reads, last, merge, read }
}

const revisionsOf = (all: readonly { revisions: readonly { revision: number }[] }[]) =>
  all.flatMap(({ revisions }) => revisions.map(({ revision }) => revision))
const between = (after: number, last: number) =>
  Array.from({ length: last - after }, (_, at) => after + 1 + at)

test('merged changes give the same revisions after any snapshot, with one read, also under object lock', async () => {
  await fc.assert(
    fc.asyncProperty(
      fc.array(fc.nat(3), { minLength: 2, maxLength: 30 }),
      fc.nat(),
      fc.boolean(),
      async (sizes, pick, isLocked) => {
        const { stored, reads, last, merge, read } = await chainOf(sizes, { isLocked })
        await merge()
        await merge()
        expect(stored.size).toBe(isLocked ? sizes.length + 1 : 1)
        const after = 1 + (pick % last)
        reads.length = 0
        expect(revisionsOf(await collect(read(after)))).toEqual(between(after, last))
        expect(reads.length).toBe(after < last ? 1 : 0)
      },
    ),
    { seed, numRuns: 50 },
  )
})

test('a merge during a restore does not break it', async () => {
  const { merge, read, last } = await chainOf(Array(20).fill(1))
  const reading = read(1)
  const first = await reading.next()
  await merge()
  expect(revisionsOf([first.value, ...(await collect(reading))])).toEqual(between(1, last))
})

test('locked pieces stand in for their damaged archive', async () => {
  const { stored, merge, read, last } = await chainOf([1, 2, 1], { isLocked: true })
  await merge()
  stored.set([...stored.keys()].find((name) => name.endsWith('.zip')) ?? '', Buffer.from('other'))
  expect(revisionsOf(await collect(read(1)))).toEqual(between(1, last))
})

test('an archive spans no hole, and a damaged piece is not removed', async () => {
  const { stored, merge, read } = await chainOf([1, 1, 1, 1, 1])
  const names = [...stored.keys()]
  stored.delete(names[2] ?? '')
  stored.set(names[4] ?? '', Buffer.from('other'))
  await expect(merge()).rejects.toThrow(ActionError)
  expect([...stored.keys()].toSorted()).toEqual([expect.stringMatching(/^0+3-2-.*zip$/), names[3], names[4]])
  await expect(collect(read(1))).rejects.toThrow(/revisions 4 to 4 are missing/)
})
