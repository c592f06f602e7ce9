import { expect, test } from '@jest/globals'
import fc from 'fast-check'
import { seed } from '../../../../test/support/breadth.ts'
import { BurstFinder, chooseBurst, type KeyChange, changesIn } from './bursts.ts'

/** A revision: the seconds since the last one, and its changes, such as `+a`, `~a` and `-a`. */
type Step = readonly [seconds: number, ...changes: string[]]

const hows = { '+': 'created', '~': 'changed', '-': 'deleted' } as const

function find(steps: readonly Step[], isTimed = true) {
  const finder = new BurstFinder()
  let ms = 1e12
  for (const [at, [seconds, ...changes]] of steps.entries()) {
    ms += seconds * 1000
    const mark = { revision: at + 2, afterMs: isTimed ? ms - 500 : 0, beforeMs: isTimed ? ms : 2e12 }
    finder.add(
      mark,
      changes.map((change) => {
        const [key = '', phase] = change.slice(1).split(' ')
        return { key, how: hows[change[0] as '+'], phase } as KeyChange
      }),
    )
  }
  const bursts = finder.finish()
  return { finder, bursts, chosen: chooseBurst(bursts)?.burst }
}

const times = (count: number, step: (at: number) => readonly Step[]) =>
  Array.from({ length: count }, (_, at) => step(at)).flat()
const loop = (count: number, name = 'k', seconds = 0.1) => times(count, (at) => [[seconds, `-${name}${at}`]])
const range = (count: number, name = 'k'): Step => [0.1, ...loop(count, name).map(([, key = '']) => key)]
const pause: Step = [60]
const churn = (count: number, name: string) =>
  times(count, (at) => [
    [0.5, `+${name}${at}`],
    [0.5, `-${name}${at}`],
  ])

test.each<[string, readonly Step[], deleted: number, first: string]>([
  ['a loop', loop(300), 300, 'k0'],
  ['a slow loop', loop(300, 'k', 9), 300, 'k0'],
  ['a loop after a pause', [...loop(40, 'old'), pause, ...loop(12)], 12, 'k0'],
  ['a smaller large burst after a huge one', [range(5000, 'old'), pause, range(10)], 10, 'k0'],
  ['a range before single deletions', [range(300), ...loop(20, 'routine', 60)], 300, 'k0'],
  ['a range before a few quick deletions', [range(300), pause, ...loop(6, 'routine')], 300, 'k0'],
  ['eight keys before a single one', [range(8), pause, ...loop(1, 'routine')], 8, 'k0'],
  ['the last of single deletions', loop(3, 'k', 60), 1, 'k2'],
  [
    'a loop among new keys',
    times(
      300,
      (at) =>
        [
          [1, `-k${at}`],
          [0, `+new${at}`],
        ].slice(0, at < 50 ? 2 : 1) as never,
    ),
    300,
    'k0',
  ],
  [
    'a loop among short-lived keys',
    times(300, (at) => [[0.1, `-k${at}`], ...churn(1, `job${at}`)]),
    300,
    'k0',
  ],
  [
    'a loop over keys that are in use',
    times(300, (at) => [
      [0.1, `-k${at}`],
      [0, `~k${at + 20}`],
    ]),
    300,
    'k0',
  ],
  ['keys that were created just after another deletion', [[0, '-x'], [1, '+k0', '+k1'], range(2)], 2, 'k0'],
  ['a key that was changed just after another deletion', [[0, '-x'], [1, '~k0'], range(1)], 1, 'k0'],
  [
    'a range before habitual clean-ups',
    [range(300), ...times(9, (at) => [pause, range(20, `log${at}-`)])],
    300,
    'k0',
  ],
])('a restore undoes %s', (_what, steps, deleted, first) => {
  const { chosen } = find(steps)
  expect([chosen?.deleted, chosen?.names[0]]).toEqual([deleted, first])
})

test('keys that are each marked and then deleted are one burst, from the first mark', () => {
  const { chosen } = find(
    times(100, (at) => [
      [0.1, `~k${at}`],
      [0.1, `-k${at}`],
    ]),
  )
  expect(chosen).toMatchObject({ deleted: 100, first: { revision: 2 } })
})

test('an overwrite of new keys is a burst of its own', () => {
  const { bursts } = find(
    ['+', '~'].flatMap((how) => times(100, (at) => [[0, `${how}k${at}`]])),
    false,
  )
  expect(bursts).toMatchObject([
    { created: 100, changed: 0 },
    { changed: 100, first: { revision: 102 } },
  ])
})

test('an overwrite before a deletion is not taken for a mark', () => {
  const { chosen } = find([...times(20, (at) => [[0.1, `~k${at}`]]), ...loop(20)])
  expect(chosen).toMatchObject({
    deleted: 20,
    first: { revision: 22 },
    overwritten: { count: 20, revision: 2 },
  })
})

test('a deletion in the middle of an import takes no keys from a later burst', () => {
  const add = (from: number) => times(200, (at) => [[0, `+k${from + at}`]])
  expect(find([...add(0), [0, '-x'], ...add(200), ...loop(400)]).chosen?.deleted).toBe(400)
})

test('keys that are replaced for hours do not make one burst that hides a deletion', () => {
  const rolling = (from: number) => times(3600, (at) => [[1, `-log${from + at}`, `+log${from + at + 1e6}`]])
  const { chosen } = find([...rolling(0), range(1000), ...rolling(3600)])
  expect(chosen?.deleted).toBeGreaterThanOrEqual(1000)
  expect(3602 - (chosen?.first.revision ?? 0)).toBeLessThanOrEqual(70)
})

test('without times, 1,000 revisions are a pause', () => {
  const others = (count: number) => times(count, () => [[0]])
  const { bursts } = find(
    [...loop(3), ...others(999), ...loop(3, 'near'), ...others(1000), ...loop(3, 'far')],
    false,
  )
  expect(bursts.map(({ deleted }) => deleted)).toEqual([6, 3])
})

test('an overwrite stands out among steady writes', () => {
  const steady = times(100, () => [[1, '~beat']])
  const { bursts } = find([...steady, ...times(500, (at) => [[0.001, `~k${at}`]]), ...steady])
  expect(bursts.map(({ changed }) => Math.round(changed / 100))).toEqual([1, 5, 1])
})

const namespace = '/registry/namespaces/shop'
test.each([
  ['plain', 'active', 'terminating'],
  ['encrypted', 'hidden', 'hidden'],
])('the deletion of a namespace is one burst from its mark: %s', (_what, active, ending) => {
  const { chosen } = find([
    [0, `~${namespace} ${active}`],
    [100, '-/registry/configmaps/shop/routine'],
    [1, `~${namespace} ${ending}`],
    [5, '-/registry/serviceaccounts/shop/default'],
    [0, '~/registry/pods/shop/web'],
    [0, `~${namespace} ${ending}`],
    [3600, '-/registry/pods/shop/web'],
    [30, `~${namespace} ${ending}`],
    [0, `-${namespace}`],
  ])
  expect(chosen).toMatchObject({
    namespace: 'shop',
    first: { revision: 4 },
    last: { revision: 10 },
    deleted: 3,
  })
  expect(Object.fromEntries(chosen?.kinds ?? [])).toEqual({ serviceaccounts: 1, pods: 1, namespaces: 1 })
})

test('each change is in one burst, and every missing key is either restored or counted', () => {
  const revision = fc.tuple(
    fc.constantFrom(0.1, 0.1, 0.1, 4, 30),
    fc.uniqueArray(fc.tuple(fc.nat(30), fc.boolean()), { maxLength: 12, selector: ([key]) => key }),
  )
  fc.assert(
    fc.property(fc.array(revision, { maxLength: 120, size: 'max' }), fc.boolean(), (revisions, isTimed) => {
      const states = [new Set(Array.from({ length: 20 }, (_, at) => `k${at}`))]
      const steps = revisions.map(([seconds, writes]): Step => {
        const keys = new Set(states.at(-1))
        states.push(keys)
        const changes = writes.flatMap(([at, isPut]) => {
          const key = `k${at}`
          if (!isPut) return keys.delete(key) ? `-${key}` : []
          return keys.has(key) ? `~${key}` : keys.add(key) && `+${key}`
        })
        return [seconds, ...changes]
      })
      const { finder, bursts, chosen } = find(steps, isTimed)
      expect(bursts.reduce((sum, burst) => sum + changesIn(burst), 0)).toBe(
        steps.flat().length - steps.length,
      )
      for (const { first, names } of bursts.filter(({ deleted }) => deleted > 0))
        expect([...(states[first.revision - 2] ?? [])]).toEqual(expect.arrayContaining(names))
      if (!chosen) return expect(steps.flat().join()).not.toContain('-')
      const restored = new Set([...(states[chosen.first.revision - 2] ?? []), ...(states.at(-1) ?? [])])
      const ever = new Set(states.flatMap((keys) => [...keys]))
      const staying = [...finder.missingAt(chosen.first.revision - 1).values()].reduce((a, b) => a + b, 0)
      return expect(staying).toBe(ever.size - restored.size)
    }),
    { seed, numRuns: 300 },
  )
})
