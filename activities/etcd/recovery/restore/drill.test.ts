import { expect, test } from '@jest/globals'
import { judgeAgainstManifest } from './drill.ts'

const told = { revision: 10, keys: 5, kvHash: 'aa', compactRevision: 3 }

test('a backup of a cluster without any key', () => {
  const empty = { revision: 0, keys: 0, kvHash: 'aa', compactRevision: 3 }
  expect(judgeAgainstManifest({ ...empty, revision: 1 }, 0, empty)).toEqual({ problems: [], notCompared: [] })
})

test.each<[string, Partial<typeof told>, Partial<typeof told> | undefined, RegExp[], RegExp[]]>([
  ['all is the same', {}, {}, [], []],
  [
    'another revision',
    { revision: 9 },
    {},
    [/revision 9, but the snapshot file has 10/, /revision 9, but its manifest records 10/],
    [],
  ],
  ['a key less', { keys: 4 }, {}, [/4 keys, but its manifest records 5/], []],
  ['only one key', { keys: 1 }, {}, [/has 1 key, but/], []],
  ['another hash', { kvHash: 'bb' }, {}, [/hash bb, but the manifest records aa/], []],
  ['compacted in between', { kvHash: 'bb', compactRevision: 2 }, {}, [], [/hashes cannot be compared/]],
  ['a manifest that knows neither', {}, { keys: -1, kvHash: '' }, [], [/key count/, /key hash/]],
  ['no manifest', {}, undefined, [], [/no manifest/]],
])('%s', (_what, seen, manifest, problems, notCompared) => {
  const judged = judgeAgainstManifest({ ...told, ...seen }, 10, manifest && { ...told, ...manifest })
  expect(judged.problems).toEqual(problems.map((each) => expect.stringMatching(each)))
  expect(judged.notCompared).toEqual(notCompared.map((each) => expect.stringMatching(each)))
})
