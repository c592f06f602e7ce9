import { describe, expect, test } from '@jest/globals'
import { fc } from '../../../../test/support/properties.ts'
import { quorumOf } from '../status/assess.ts'
import {
  type CountedMember,
  countVoters,
  whyNotAdd,
  whyNotPromote,
  whyNotRemove,
} from './projected-quorum.ts'

/**
 * Builds one member per letter: `v` is a healthy voting member, `d` one that is down or never started, `l` a learner,
 * and `x` a learner that is down.
 */
function seats(kinds: string): readonly CountedMember[] {
  return kinds.split('').map((kind, index) => ({
    id: String(index),
    votes: kind === 'v' || kind === 'd',
    alive: kind === 'v' || kind === 'l',
  }))
}

describe('remove', () => {
  test.each<[situation: string, kinds: string, id: number, margin: number, refusal: RegExp | undefined]>([
    ['the only voter', 'v', 0, 0, /only voting member/],
    ['the only voter beside a learner', 'vl', 0, 0, /only voting member/],
    [
      'one of two: etcd would let it',
      'vv',
      1,
      1,
      /remaining cluster \(1 of 1 voting member alive, quorum 1\) could not tolerate any failure/,
    ],
    ['one of two, asked for', 'vv', 1, 0, undefined],
    ['the living one of two', 'vd', 0, 0, /has lost quorum/],
    ['the dead one of two: nobody agrees on it', 'vd', 1, 0, /has lost quorum/],
    ['one of three', 'vvv', 2, 1, /remaining cluster \(2 of 2 voting members alive, quorum 2\)/],
    ['one of three, asked for', 'vvv', 2, 0, undefined],
    ['the dead one of three', 'vvd', 2, 1, undefined],
    ['a living one of three beside a dead one', 'vvd', 1, 0, /would not have quorum: 1 of 2/],
    ['one of four', 'vvvv', 3, 1, undefined],
    ['a dead one of four', 'vvvd', 3, 1, undefined],
    [
      'a living one of four beside a dead one',
      'vvvd',
      0,
      1,
      /remaining cluster \(2 of 3 voting members alive, quorum 2\)/,
    ],
    ['a living one of four beside a dead one, asked for', 'vvvd', 0, 0, undefined],
    ['one of five', 'vvvvv', 4, 1, undefined],
    ['a dead one of five', 'vvvvd', 4, 1, undefined],
    ['one of two dead ones of five', 'vvvdd', 4, 1, undefined],
    ['a living one of five beside two dead', 'vvvdd', 0, 0, /2 of 4 voting members alive, quorum 3/],
    ['one of seven', 'vvvvvvv', 0, 1, undefined],
    ['the learner', 'vvvl', 3, 1, undefined],
    ['the dead learner of a single voter', 'vx', 1, 1, undefined],
    ['the learner without a quorum', 'vddl', 3, 1, /has lost quorum/],
    ['one that is not there', 'vvv', 9, 1, undefined],
  ])('%s', (_situation, kinds, id, margin, refusal) => {
    expect(whyNotRemove(seats(kinds), String(id), margin) ?? 'let').toMatch(refusal ?? /^let$/)
  })
})

describe('add', () => {
  test.each<[situation: string, kinds: string, learner: boolean, refusal: RegExp | undefined]>([
    ['a learner to one', 'v', true, undefined],
    [
      'a voter to one: both would be needed',
      'v',
      false,
      /down until the new voting member starts: 1 of 2 voting members alive, quorum 2\. Add it/,
    ],
    ['a voter to two', 'vv', false, undefined],
    ['a learner to three', 'vvv', true, undefined],
    ['a voter to three', 'vvv', false, undefined],
    ['a learner beside a dead voter', 'vvd', true, /only 2 of 3 voting members are healthy/],
    ['a voter beside a dead voter', 'vvd', false, /only 2 of 3 voting members are healthy/],
    ['a second learner', 'vvvl', true, /already has a learner/],
    ['a voter beside a learner', 'vvvl', false, undefined],
    ['anything without a quorum', 'vdd', true, /has lost quorum/],
  ])('%s', (_situation, kinds, learner, refusal) => {
    expect(whyNotAdd(seats(kinds), learner) ?? 'let').toMatch(refusal ?? /^let$/)
  })
})

test.each([
  ['v', '3.6.11', undefined],
  ['vv', '3.6.11', undefined],
  ['vvd', '3.6.11', /only 2 of 3 .* a cluster of 4 needs a quorum of 3\. .*etcd-inspect[^,]*$/],
  ['vvvd', '3.6.11', undefined],
  ['vvvd', '3.5.30', undefined],
  ['vvvd', '3.7.0', undefined],
  [
    'vvvd',
    '3.6.10',
    /only 3 of 4 .* etcd 3\.6\.10 cannot add a member while a voting member is down.*or upgrade to 3\.5\.30, 3\.6\.11 or 3\.7/,
  ],
  ['vvvd', '3.4.40', /etcd 3\.4\.40 cannot add a member while a voting member is down/],
  ['vvvvd', '3.6.11', undefined],
  ['vvvdd', '3.6.11', /only 3 of 5/],
])('adding to %s with etcd %s', (kinds, version, refusal) => {
  expect(whyNotAdd(seats(kinds), true, version) ?? 'let').toMatch(refusal ?? /^let$/)
})

describe('promote', () => {
  test.each<[situation: string, kinds: string, id: number, refusal: RegExp | undefined]>([
    ['one to two: both are needed from then on', 'vl', 1, undefined],
    ['one to two with a dead learner', 'vx', 1, /it is down/],
    ['two to three', 'vvl', 2, undefined],
    ['two to three, one of them dead', 'vdl', 2, /has lost quorum/],
    ['three to four', 'vvvl', 3, undefined],
    [
      'three to four, one of them dead',
      'vvdl',
      3,
      /if it failed after promotion, the cluster would lose quorum: 2 of 4 voting members/,
    ],
    ['four to five, one of them dead', 'vvvdl', 4, undefined],
    ['a learner that is frozen', 'vvvx', 3, /it is down/],
    ['a voter', 'vvv', 2, undefined],
  ])('%s', (_situation, kinds, id, refusal) => {
    expect(whyNotPromote(seats(kinds), String(id)) ?? 'let').toMatch(refusal ?? /^let$/)
  })
})

const anyCluster = fc
  .array(fc.constantFrom('v', 'd', 'l', 'x'), { minLength: 1, maxLength: 9 })
  .map((kinds) => seats(kinds.join('')))

const withSeat = anyCluster.chain((all) => fc.tuple(fc.constant(all), fc.constantFrom(...all)))

test('an allowed removal never costs the quorum or the last voter', () => {
  fc.assert(
    fc.property(withSeat, fc.integer({ min: 0, max: 2 }), ([all, { id }], margin) => {
      fc.pre(whyNotRemove(all, id, margin) === undefined)
      const left = all.filter((seat) => seat.id !== id && seat.votes)
      expect(left.filter(({ alive }) => alive).length).toBeGreaterThanOrEqual(quorumOf(left.length))
      expect(left.length).toBeGreaterThan(0)
    }),
  )
})

test('an allowed change keeps a quorum at the worst moment; from one voter to two, only afterwards', () => {
  fc.assert(
    fc.property(anyCluster, fc.boolean(), (all, learner) => {
      fc.pre(whyNotAdd(all, learner) === undefined)
      const grown = [...all, { id: 'new', votes: !learner, alive: false }]
      expect(countVoters(grown).margin).toBeGreaterThanOrEqual(0)
    }),
  )
  fc.assert(
    fc.property(withSeat, ([all, { id, votes }]) => {
      fc.pre(!votes && whyNotPromote(all, id) === undefined)
      const promoted = all.map((seat) => (seat.id === id ? { ...seat, votes: true } : seat))
      const worst = promoted.map((seat) => (seat.id === id ? { ...seat, alive: false } : seat))
      expect(countVoters(promoted).margin).toBeGreaterThanOrEqual(0)
      if (countVoters(all).voters > 1) expect(countVoters(worst).margin).toBeGreaterThanOrEqual(0)
    }),
  )
})

test('a learner never changes the quorum', () => {
  fc.assert(
    fc.property(anyCluster, (all) => {
      const learner = { id: 'new', votes: false, alive: true }
      expect(countVoters([...all, learner])).toEqual(countVoters(all))
    }),
  )
})
