import { expect, test } from '@jest/globals'
import { type LaterKey, maxObjectsPerKind, objectsLost, unimportantKeys } from './objects.ts'

const created = (key: string): LaterKey => ({ how: 'created', key })

test.each<[key: string, kind: string, name: string]>([
  ['/registry/configmaps/default/settings', 'configmaps', 'default/settings'],
  ['/registry/namespaces/shop', 'namespaces', 'shop'],
  ['/registry/minions/node-1', 'nodes', 'node-1'],
  ['/registry/controllers/default/old', 'replicationcontrollers', 'default/old'],
  ['/registry/services/specs/default/web', 'services', 'default/web'],
  ['/registry/services/endpoints/default/web', 'endpoints', 'default/web'],
  ['/registry/example.org/widgets/default/w', 'widgets.example.org', 'default/w'],
  [
    '/registry/apiextensions.k8s.io/customresourcedefinitions/widgets.example.org',
    'customresourcedefinitions.apiextensions.k8s.io',
    'widgets.example.org',
  ],
  ['/registry/rolebindings/default/a:b', 'rolebindings', 'default/a:b'],
])('%s is %s %s', (key, kind, name) => {
  expect(objectsLost([created(key)])).toEqual({ objects: [{ kind, name, now: 'gone' }], more: 0 })
})

test('objects are in the order of their kinds, and those that only changed come last', () => {
  expect(
    objectsLost([
      created('/registry/secrets/b/two'),
      { how: 'changed', key: '/registry/secrets/a/one' },
      created('/registry/secrets/a/three'),
      created('/registry/pods/a/p'),
      created('compact_rev_key'),
    ]),
  ).toEqual({
    objects: [
      { kind: 'pods', name: 'a/p', now: 'gone' },
      { kind: 'secrets', name: 'a/three', now: 'gone' },
      { kind: 'secrets', name: 'b/two', now: 'gone' },
      { kind: 'secrets', name: 'a/one', now: 'older' },
    ],
    more: 0,
  })
})

test('many objects of one kind hide no other kind', () => {
  const pods = Array.from({ length: maxObjectsPerKind + 7 }, (_, at) =>
    created(`/registry/pods/a/${1000 + at}`),
  )
  const { objects, more } = objectsLost([...pods, created('/registry/secrets/a/one')])
  expect(objects).toHaveLength(maxObjectsPerKind + 1)
  expect(objects.at(-1)).toEqual({ kind: 'secrets', name: 'a/one', now: 'gone' })
  expect(more).toBe(7)
})

test.each([
  ['/registry/events/default/web.17f', true],
  ['/registry/leases/kube-node-lease/node-1', true],
  ['/registry/masterleases/10.0.0.1', true],
  ['/registry/configmaps/default/events', false],
  ['/registry/example.org/leases/default/l', false],
])('%s is left out: %s', (key, isLeftOut) => {
  expect(new RegExp(unimportantKeys).test(key)).toBe(isLeftOut)
})
