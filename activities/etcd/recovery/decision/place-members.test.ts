import { expect, test } from '@jest/globals'
import { placeMembers, placementFound } from './plan.ts'

test.each<[string, readonly string[], readonly string[], readonly string[], readonly string[]]>([
  ['all answer', [], ['h4'], ['m1:h1', 'm2:h2', 'm3:h3'], []],
  ['one is dead, a spare takes its place', ['h2'], ['h4'], ['m1:h1', 'm2:h4', 'm3:h3'], []],
  ['a dead spare takes nobody’s place', ['h2', 'h4'], ['h4'], ['m1:h1', 'm3:h3'], ['m2']],
  ['all are dead and there is one spare', ['h1', 'h2', 'h3'], ['h4'], ['m1:h4'], ['m2', 'm3']],
])('seats: %s', (_what, unreachable, spares, expected, left) => {
  const planned = placeMembers({ members: { m1: 'h1', m2: 'h2', m3: 'h3' }, spares }, unreachable)
  expect(planned.seats.map(({ member, host: on }) => `${member}:${on}`)).toEqual(expected)
  expect(planned.left).toEqual(left)
})

test.each<[string, string, readonly string[], readonly string[]]>([
  ['nothing has moved', 'm1:h1 m2:h2 m3:h3', [], []],
  ['a host has died since', 'm1:h1 m2:h2 m3:h3', ['h3'], []],
  ['a member is on a spare', 'm1:h1 m2:h2 m3:h4', ['h3'], ['m3 m3:h4']],
  ['a static pod was renamed', 'm1:h1 m2:h2 h4:h4', ['h3'], ['m3 h4:h4']],
  ['a member had no host', 'm1:h1 m2:h2', ['h3'], ['m3 m3:']],
  ['its old host is not confirmed off', 'm1:h1 m2:h2 m3:h4', [], []],
  ['the inventory has two members mixed up', 'm1:h1 m2:h3 m3:h2', ['h3'], []],
])('the moves of an interrupted restore: %s', (_what, listed, off, expected) => {
  const etcd = Object.fromEntries([1, 2, 3, 4].map((n) => [`h${n}`, { address: `h${n}`, clientPort: 2379 }]))
  const cluster = { members: { m1: 'h1', m2: 'h2', m3: 'h3' }, spares: ['h4'], etcd }
  const members = listed.split(' ').map((one) => {
    const [name = '', peerHost = ''] = one.split(':')
    return { id: name, name, peerHost }
  })
  const { moves } = placementFound(cluster as never, members, off)
  expect(moves.map(({ former, member, host }) => `${former} ${member}:${host}`)).toEqual(expected)
})
