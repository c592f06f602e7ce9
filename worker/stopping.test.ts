import { expect, test } from '@jest/globals'
import { staysWithinDownMembers } from './stopping.ts'

const inventory = { clusters: { demo: { members: { a: 'h1', b: 'h2' } } } }
const down = [{ cluster: 'demo', member: 'a', host: 'h1' }]

test.each([
  ['the host of the member that is down', { host: 'h1' }, 'kept', down, true],
  ['the host that it moves to', { host: 'h4' }, 'kept', down, true],
  ['the member that is down', { member: 'a' }, 'kept', down, true],
  ['the host of another member', { host: 'h2' }, 'kept', down, false],
  ['another member', { member: 'b' }, 'kept', down, false],
  ['another member of a cluster without quorum', { host: 'h2' }, 'lost', down, true],
  ['the first member of a cluster without quorum', { host: 'h1' }, 'lost', [], false],
  ['a spare, when all members are back', { host: 'h4' }, 'kept', [], false],
] as const)('a stopping worker and a step on %s', (_what, given, quorum, members, goesOn) => {
  expect(staysWithinDownMembers({ with: given, quorum }, members, inventory)).toBe(goesOn)
})

test('without the inventory, another host may have a member', () => {
  expect(staysWithinDownMembers({ with: { host: 'h4' } }, down, undefined)).toBe(false)
})
