import { hostVariables } from '../../dsl/inventory/group-variables.ts'
import { canonicalText } from '../../dsl/util/canonical.ts'
import { type Json, own, type Values } from '../../dsl/util/json.ts'

/** Moves the values that hosts share to the defaults and to groups. Every host ends up with the values that it had. */

export interface SharingGroup {
  readonly name: string
  readonly hosts: readonly string[]
  /** The variables that Ansible defines on the group, if the input says so. */
  readonly defines?: Values
}

type ByHost = ReadonlyMap<string, Values>

const same = (one: Json | undefined, other: Json | undefined): boolean =>
  one === other || (typeof one === 'object' && canonicalText([one]) === canonicalText([other ?? 0]))

/** Returns the most frequent value. Nothing can be shared if a host lacks the key, because it would inherit a value. */
function commonest(all: readonly Values[], key: string) {
  const counts = new Map<string, { value: Json; count: number }>()
  let best: { value: Json; count: number } | undefined
  for (const values of all) {
    const value = own(values, key)
    if (value === undefined) return undefined
    const text = canonicalText([value])
    const entry = counts.get(text) ?? { value, count: 0 }
    counts.set(text, entry)
    if (++entry.count > (best?.count ?? 0)) best = entry
  }
  return best
}

/** Returns the values that most of the hosts have. */
export const majorityValues = (all: readonly Values[]): Values =>
  Object.fromEntries(
    Object.keys(all[0] ?? {}).flatMap((key) => {
      const { value = null, count = 0 } = commonest(all, key) ?? {}
      return count > 1 && count > all.length / 2 ? [[key, value]] : []
    }),
  )

export const differingFrom = (inherited: Values, values: Values): Values =>
  Object.fromEntries(Object.entries(values).filter(([key, value]) => !same(value, own(inherited, key))))

/** `groups` are ordered from the weakest to the strongest. `everyone` becomes the defaults. */
export function shareValues(wanted: ByHost, everyone: SharingGroup, groups: readonly SharingGroup[]) {
  const inherited = new Map<string, Values>()
  const share = (group: SharingGroup): Values => {
    const vars = valuesFor(group, wanted, inherited)
    for (const host of group.hosts) inherited.set(host, { ...inherited.get(host), ...vars })
    return vars
  }
  const defaults = share(everyone)
  const shared = groups.map((group) => ({ name: group.name, hosts: [...group.hosts], vars: share(group) }))
  const hosts = new Map(
    [...wanted].map(([host, values]) => [host, differingFrom(inherited.get(host) ?? {}, values)]),
  )
  const { conflicts } = hostVariables({
    hosts: Object.fromEntries([...hosts].map(([host, vars]) => [host, { vars }])),
    groups: Object.fromEntries(shared.map((group) => [group.name, group])),
  })
  const ranks = new Map(groups.map(({ name }, at) => [name, at]))
  const overrides = new Map<string, ReadonlySet<string>>()
  for (const conflict of conflicts) {
    const [strongest = '', ...others] = conflict.groups.toSorted(
      (a, b) => (ranks.get(b) ?? 0) - (ranks.get(a) ?? 0),
    )
    overrides.set(strongest, new Set([...(overrides.get(strongest) ?? []), ...others]))
  }
  return {
    defaults,
    hosts,
    groups: shared.map((group) => ({ ...group, overrides: [...(overrides.get(group.name) ?? [])] })),
  }
}

/** Returns what a group defines, or else the values that make the file shorter. */
function valuesFor({ hosts, defines }: SharingGroup, wanted: ByHost, inherited: ByHost): Values {
  const all = hosts.map((host) => wanted.get(host) ?? {})
  const linesSaved = (key: string, value: Json): number =>
    hosts.reduce((sum, host, at) => {
      const needed = own(all[at] ?? {}, key)
      return sum + Number(same(needed, value)) - Number(same(needed, own(inherited.get(host) ?? {}, key)))
    }, -1)
  return Object.fromEntries(
    Object.entries(defines ?? majorityValues(all)).filter(([key, value]) =>
      defines ? all.every((values) => Object.hasOwn(values, key)) : linesSaved(key, value) > 0,
    ),
  )
}
