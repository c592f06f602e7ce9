import { z } from 'zod'

/** A key that was written after the revision to which the cluster is restored. */
export interface LaterKey {
  /** Whether the key was created after that revision or only changed. */
  readonly how: 'created' | 'changed'
  readonly key: string
}

export const lostObject = z.strictObject({
  kind: z.string().describe('The resource, such as "deployments" or "widgets.example.org"'),
  name: z.string().describe('NAMESPACE/NAME, or NAME'),
  now: z
    .enum(['gone', 'older'])
    .describe(
      'gone: the object was created later and no longer exists; older: it has reverted to an earlier state',
    ),
})
type LostObject = z.output<typeof lostObject>

export const revivedObject = lostObject.pick({ kind: true, name: true })

/** The maximum number of objects listed per kind, and in total. */
export const maxObjectsPerKind = 20
export const maxObjects = 500

/** An extended regular expression for keys that Kubernetes itself writes constantly: events, leases and counters. */
export const unimportantKeys = '^/[^/]+/(events|leases|masterleases|ranges)/'

/** Lists the objects stored under these keys, sorted by kind with `gone` objects first. `more` counts those omitted. */
export function objectsLost(keys: readonly LaterKey[]): { objects: LostObject[]; more: number } {
  const all = keys.flatMap(({ how, key }): LostObject[] => {
    const object = objectIn(key)
    return object === undefined ? [] : [{ ...object, now: how === 'created' ? 'gone' : 'older' }]
  })
  const order = ({ kind, now, name }: LostObject): string => [kind, now, name].join('\0')
  const objects = [...new Set(all.map(({ kind }) => kind))]
    .map((kind) => all.filter((object) => object.kind === kind))
    .flatMap((ofKind) => sortedBy(ofKind, order).slice(0, maxObjectsPerKind))
    .slice(0, maxObjects)
  return { objects: sortedBy(objects, order), more: all.length - objects.length }
}

/** Lists the objects whose keys were deleted after the restored revision, with the same limits as `objectsLost`. */
export function objectsRevived(keys: readonly string[]) {
  const { objects, more } = objectsLost(keys.map((key) => ({ how: 'changed', key })))
  return { objects: objects.map(({ kind, name }) => ({ kind, name })), more }
}

const sortedBy = <Item>(items: readonly Item[], order: (item: Item) => string): Item[] =>
  items.toSorted((a, b) => (order(a) < order(b) ? -1 : 1))

const formerNames: ReadonlyMap<string, string> = new Map([
  ['minions', 'nodes'],
  ['controllers', 'replicationcontrollers'],
  ['ingress', 'ingresses'],
])

/**
 * Returns the object that an API server stores under a key: `/registry/KIND/NAMESPACE/NAME` or `/registry/KIND/NAME`,
 * optionally with the API group before the kind. Only a group contains a dot. Some kinds are stored under a legacy
 * name.
 * Source: kubernetes, pkg/kubeapiserver/default_storage_factory_builder.go, `SpecialDefaultResourcePrefixes`, and
 * `KeyRootFunc` in staging/src/k8s.io/apiserver/pkg/registry/generic/registry/store.go.
 */
export function objectIn(key: string): { readonly kind: string; readonly name: string } | undefined {
  const [, , first = '', ...rest] = key.split('/')
  if (first === '' || rest.length === 0) return undefined
  if (first === 'services' && rest.length === 3)
    return { kind: rest[0] === 'endpoints' ? 'endpoints' : 'services', name: rest.slice(1).join('/') }
  if (first.includes('.') && rest.length > 1)
    return { kind: `${rest[0]}.${first}`, name: rest.slice(1).join('/') }
  return { kind: formerNames.get(first) ?? first, name: rest.join('/') }
}
