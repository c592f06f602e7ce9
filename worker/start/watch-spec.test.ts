import { expect, test } from '@jest/globals'
import { catalogue } from '../../activities/catalogue.ts'
import { watchSpecOf } from './watch-spec.ts'

const inventory = { clusters: { demo: { members: { m1: 'h1', m2: 'h2' }, spares: ['h4'] } } }
const specOf = (actions: readonly string[], lock?: object) => {
  const program = {
    actions: Object.fromEntries(actions.map((name) => [name, {}])),
    ...(!lock && { cluster: {} }),
  }
  return watchSpecOf({ program, lock } as never, inventory as never, catalogue).watch
}

test('a run on a cluster knows the role of each change', () => {
  const actions = {
    'file.write': 'custom',
    'http.request.change': 'custom',
    'host.run.disrupt': 'declared',
    'service.start': 'starts',
  }
  expect(specOf([...Object.keys(actions), 'host.run.read', 'inventory.move'])).toEqual({ actions })
})

test('a run on hosts watches only those with a member', () => {
  expect(specOf(['host.run.change'], { hosts: ['h1', 'h4', 'web'], clusters: ['demo'] })?.hosts).toEqual([
    'h1',
  ])
})

test.each([
  ['without custom changes', ['service.stop', 'host.run.disrupt'], undefined],
  ['on other hosts', ['host.run.change'], { hosts: ['h4', 'web'], clusters: ['demo'] }],
  ['with a named lock', ['host.run.change'], { name: 'deploy' }],
])('a run %s watches nothing', (_name, actions, lock) => {
  expect(specOf(actions, lock)).toBeUndefined()
})
