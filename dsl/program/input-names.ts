import type { Json } from '../util/json.ts'
import { alternatives, listed } from '../util/near.ts'
import type { InputSpec, InputType } from './input-spec.ts'
import type { SelectableHosts } from './select-hosts.ts'

export type InputSpecs = Readonly<Record<string, InputSpec>>

export interface InputProblem {
  readonly input: string
  /** A sentence that starts with the name of the input. */
  readonly message: string
}

/** The names that inputs can refer to. `Inventory` satisfies this interface. */
export interface KnownNames extends SelectableHosts {
  readonly clusters: Readonly<Record<string, { readonly members: Readonly<Record<string, string>> }>>
}

interface Given {
  readonly input: string
  readonly name: string
}

/** Reports inputs that refer to a cluster, host or member that is not in the inventory. */
export function unknownNames(
  specs: InputSpecs,
  value: Readonly<Record<string, Json>>,
  { hosts, clusters }: KnownNames,
): readonly InputProblem[] {
  const given = (type: InputType): readonly Given[] =>
    Object.entries(value).flatMap(([input, name]) =>
      specs[input]?.type === type && typeof name === 'string' ? [{ input, name }] : [],
    )
  const givenClusters = given('cluster').map(({ name }) => name)
  return [
    ...given('cluster').flatMap((one) => unknownName(one, 'cluster', Object.keys(clusters))),
    ...given('host').flatMap((one) => unknownName(one, 'host', Object.keys(hosts))),
    ...given('member').flatMap((one) => unknownMember(one, givenClusters, clusters)),
  ]
}

/** Checks that a member belongs to the given cluster, or to some cluster if none is given. */
function unknownMember(
  given: Given,
  givenClusters: readonly string[],
  clusters: KnownNames['clusters'],
): readonly InputProblem[] {
  const known = givenClusters.filter((cluster) => Object.hasOwn(clusters, cluster))
  if (givenClusters.length > 0 && known.length === 0) return []
  const searched = known.length > 0 ? known : Object.keys(clusters)
  const members = searched.flatMap((cluster) => Object.keys(clusters[cluster]?.members ?? {}))
  const kind = known.length > 0 ? `member of cluster ${listed(known)}` : 'member of any cluster'
  return unknownName(given, kind, members)
}

function unknownName(
  { input, name }: Given,
  kind: string,
  known: readonly string[],
): readonly InputProblem[] {
  if (known.includes(name)) return []
  const message = `${input}: the inventory has no ${kind} named "${name}"; ${alternatives(name, known)}`
  return [{ input, message }]
}
