import { expect, test } from '@jest/globals'
import { judgeHashes, type MemberHash, notCompared } from '../client/compare-hashes.ts'
import { heldByMost, whyKeepData, whyNotTakeData } from './judge-data.ts'

/** One letter for each member: other letters are other data, `.` has no hash, and a capital letter has another version. */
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
  // These members may leave or stop.
  ['xxx', 'abc'],
  ['xxY', 'abc'],
  ['xxy', 'c'],
  ['yxx', 'a'],
  // It is unknown which data is right, so a person must decide.
  ['xy', ''],
  ['xy.', ''],
  ['xyz', ''],
  ['xxyy', ''],
  // A dead member may go although another has wrong data, because a quorum with the right data is left.
  ['xxxy.', 'de'],
  ['xxy..', ''],
])('%s: members that may go without loss of data: "%s"', (text, able) => {
  const may = 'abcdefg'
    .slice(0, text.length)
    .split('')
    .filter((member) => whyKeepData(held(text), quorum(text), member) === undefined)
  expect(may.join('')).toBe(able)
})

test('a member without a hash may go, and the others must stay', () => {
  const silent = { ...held('xx.'), outcome: 'unknown' as const, why: 'c did not tell its hash' }
  expect(['a', 'b', 'c'].map((member) => whyKeepData(silent, 2, member))).toEqual([
    ...Array.from({ length: 2 }, () =>
      expect.stringMatching(/^it could not be seen whether .*: c did not tell its hash\.$/),
    ),
    undefined,
  ])
  expect(whyNotTakeData(silent, 2)).toBeUndefined()
})

test.each<[string, string | undefined, RegExp | undefined]>([
  ['xxx', undefined, undefined],
  ['xxy', undefined, undefined],
  ['xxy', 'a', undefined],
  ['xxy', 'c', /^c leads, and holds other data than most members: at revision 9 a has 00000078, b has/],
  ['xy', undefined, /^members hold different data, and none of it is held by most/],
])('%s: data copied from %s', (text, from, refusal) => {
  const why = whyNotTakeData(held(text), quorum(text), from)
  if (refusal === undefined) expect(why).toBeUndefined()
  else expect(why).toMatch(refusal)
})

test('without hashes there is no common data', () => expect(heldByMost(notCompared, 2)).toBeUndefined())
