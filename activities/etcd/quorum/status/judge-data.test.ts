import { expect, test } from '@jest/globals'
import { judgeHashes, type MemberHash, notCompared } from '../../access/client/compare-hashes.ts'
import { majorityHash, whyDataBlocksRemoval, whyNotCopyData } from './judge-data.ts'

/**
 * Compares hashes given as one letter per member. Different letters mean different data, `.` means no hash, and a
 * capital letter means a different version.
 */
function held(text: string) {
  const hashes = text.split('').flatMap((letter, at): MemberHash[] => {
    const hash = letter.toLowerCase().codePointAt(0) ?? 0
    const version = letter === letter.toLowerCase() ? '3.5.35' : '3.6.16'
    const member = 'abcdefg'[at] ?? ''
    return letter === '.' ? [] : [{ member, version, hash, compactRevision: 0, hashRevision: 9 }]
  })
  return judgeHashes(9, hashes)
}

const quorum = (text: string): number => Math.floor(text.length / 2) + 1

test.each([
  ['xxx', 'same'],
  ['xx.', 'same'],
  ['xxy', 'different'],
  ['xxY', 'versions'],
  ['xyX', 'different'],
  ['...', 'unknown'],
])('%s: %s', (text, outcome) => expect(held(text).outcome).toBe(outcome))

test('members that are compacted differently cannot be compared', () => {
  const [one, other] = [0, 4].map((compactRevision) => ({ hash: 1, compactRevision, hashRevision: 9 }))
  const hashes = [one, other].map((hash, at) => ({
    hash: 0,
    compactRevision: 0,
    hashRevision: 0,
    ...hash,
    member: `m${at}`,
    version: '3.6.16',
  }))
  expect(judgeHashes(9, hashes)).toMatchObject({
    outcome: 'unknown',
    why: expect.stringMatching(/compacted/),
  })
})

test.each<[string, string]>([
  // These members can be removed or stopped.
  ['xxx', 'abc'],
  ['xxY', 'abc'],
  ['xxy', 'c'],
  ['yxx', 'a'],
  // The correct data cannot be determined, so an operator must decide.
  ['xy', ''],
  ['xy.', ''],
  ['xyz', ''],
  ['xxyy', ''],
  // A member that is down can be removed even if another has bad data, because a quorum with the correct data remains.
  ['xxxy.', 'de'],
  ['xxy..', ''],
])('%s: members that may go without loss of data: "%s"', (text, able) => {
  const may = 'abcdefg'
    .slice(0, text.length)
    .split('')
    .filter((member) => whyDataBlocksRemoval(held(text), quorum(text), member) === undefined)
  expect(may.join('')).toBe(able)
})

test('a member without a hash may go, and the others must stay', () => {
  const silent = { ...held('xx.'), outcome: 'unknown' as const, why: 'c did not tell its hash' }
  expect(['a', 'b', 'c'].map((member) => whyDataBlocksRemoval(silent, 2, member))).toEqual([
    ...Array.from({ length: 2 }, () =>
      expect.stringMatching(/^could not determine whether .*: c did not tell its hash\.$/),
    ),
    undefined,
  ])
  expect(whyNotCopyData(silent, 2)).toBeUndefined()
})

test.each<[string, string | undefined, RegExp | undefined]>([
  ['xxx', undefined, undefined],
  ['xxy', undefined, undefined],
  ['xxy', 'a', undefined],
  [
    'xxy',
    'c',
    /^c is the leader, but its data differs from the majority: at revision 9, a has 00000078, b has/,
  ],
  ['xy', undefined, /^the members have different data, and no majority agrees/],
])('%s: data copied from %s', (text, from, refusal) => {
  const why = whyNotCopyData(held(text), quorum(text), from)
  if (refusal === undefined) expect(why).toBeUndefined()
  else expect(why).toMatch(refusal)
})

test('without hashes there is no common data', () => expect(majorityHash(notCompared, 2)).toBeUndefined())
