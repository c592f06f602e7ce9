import { expect, test } from '@jest/globals'
import type { Effect, Json } from '../../../dsl/program/program.ts'
import type { PreparedAction } from '../action/action.ts'
import { acquireDisruptionLock, refuseOtherCluster } from './guards.ts'

const run = (cluster?: string) => ({
  id: 'r',
  key: 'k',
  runbook: 'b',
  hash: 'h',
  ...(cluster !== undefined && { cluster }),
})
const prepared: PreparedAction = { run: async () => ({}) }

test.each<[Effect, string | undefined, Json, 'let' | 'refused']>([
  ['read', 'a', 'b', 'let'],
  ['change', 'a', 'a', 'let'],
  ['change', 'a', 'b', 'refused'],
  ['change', undefined, 'b', 'let'],
  ['disrupt', 'a', 'a', 'let'],
  ['disrupt', 'a', 'b', 'refused'],
  ['disrupt', undefined, 'b', 'refused'],
  ['destroy', undefined, 'b', 'refused'],
])('%s in a run with the lock of %s, on %s: %s', (effect, locked, cluster, expected) => {
  const act = () =>
    refuseOtherCluster({ name: 'x', effect }, prepared, { run: run(locked), with: { cluster } })
  if (expected === 'let') act()
  else expect(act).toThrow(expect.objectContaining({ name: 'RefusedError', guard: 'lock' }))
})

test('the cluster of the disruption counts, even if the input has another name for it', () => {
  const disrupts = { cluster: 'b', host: 'h' }
  const act = () =>
    refuseOtherCluster(
      { name: 'x', effect: 'disrupt' },
      { ...prepared, disrupts },
      { run: run('a'), with: {} },
    )
  expect(act).toThrow(/x was not run on b: the run holds the lock on a/)
})

test('only one step at a time disrupts a cluster, and its attempts may overlap', () => {
  const at = (step: string, file = 'i') => ({
    step,
    run: run('a'),
    inventory: { file, hosts: {}, clusters: {} },
    quorum: 'kept' as const,
  })
  const first = acquireDisruptionLock(at('s1'), 'a')
  const again = acquireDisruptionLock(at('s1'), 'a')
  const busy = () => acquireDisruptionLock(at('s2'), 'a')
  expect(busy).toThrow(expect.objectContaining({ guard: 'busy' }))
  acquireDisruptionLock(at('s2'), 'b')()
  acquireDisruptionLock(at('s2', 'another inventory'), 'a')()
  first()
  expect(busy).toThrow(/a is already being disrupted by step s1 of run r/)
  again()
  const end = busy()
  acquireDisruptionLock({ ...at('s3'), quorum: 'lost' }, 'a')()
  end()
})
