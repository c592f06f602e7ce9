import { expect, test } from '@jest/globals'
import { endangeredSlots, isStandby, whyConfigIsInDoubt } from './site.ts'
import { isInScope, scopeOf } from './state.ts'

const standby = { standby_cluster: { host: 'a' } }
const withSlot = { slots: { cdc: { database: 'a', plugin: 'b' } } }

test.each([
  [{}, false],
  [{ standby_cluster: null }, false],
  [{ standby_cluster: { host: '', primary_slot_name: 'a' } }, false],
  [standby, true],
  [{ standby_cluster: { port: 5432 } }, true],
  [{ standby_cluster: { restore_command: 'cp' } }, true],
])('%j is a standby cluster: %s', (config, expected) => expect(isStandby(config)).toBe(expected))

test.each([
  [{}, withSlot, []],
  [withSlot, withSlot, []],
  [withSlot, { permanent_slots: withSlot.slots }, []],
  [withSlot, {}, ['cdc']],
  [withSlot, { slots: { cdc: { database: 'a', plugin: 'c' } } }, ['cdc']],
  [withSlot, { ...withSlot, postgresql: { use_slots: false } }, ['cdc']],
  [{ slots: { plain: null } }, {}, ['plain']],
  [{ ignore_slots: [{ name: 'a' }] }, {}, ['those under ignore_slots']],
])('from %j to %j, the slots at risk are %j', (current, next, slots) =>
  expect(endangeredSlots(current, next)).toEqual(slots),
)

test.each([
  ['copies that agree', standby, standby, 2, false, /^$/],
  ['copies that cannot be read', undefined, undefined, 2, false, /^$/],
  ['a missed demotion', {}, standby, 2, false, /role is unknown/],
  ['a missed promotion', standby, {}, 2, false, /role is unknown/],
  ['another server that missed the promotion', {}, standby, 1, false, /^$/],
  ['a missed slot', {}, withSlot, 2, false, /cdc/],
  ['another server that missed a slot', withSlot, {}, 2, false, /^$/],
  ['a demotion that no server is known to have seen', undefined, undefined, 2, true, /role is unknown/],
  ['a demotion that the server has not seen', {}, {}, 2, true, /role is unknown/],
  ['a demotion that the server has seen', standby, standby, 2, true, /^$/],
])('%s', (_, config, other, timeline, mayBeDemoted, doubt) => {
  const chosen = { name: 'a', timeline: 2, config }
  expect(whyConfigIsInDoubt(chosen, [chosen, { name: 'b', timeline, config: other }], mayBeDemoted)).toMatch(
    doubt,
  )
})

test.each([
  ['/service/shop/', { scope: 'shop' }],
  ['/service/15/', { scope: '15' }],
  ['/service/shop/0/', { scope: 'shop', group: '0' }],
])('the scope of %s', (prefix, expected) => expect(scopeOf(prefix)).toEqual(expected))

test.each([
  ['', true],
  ['shop', true],
  ['/service/shop', true],
  ['shop/1', true],
  ['shop/2', false],
  ['hop', false],
])('a Citus group is in the scope %j: %s', (scope, expected) =>
  expect(isInScope('/service/shop/1/', scope)).toBe(expected),
)
