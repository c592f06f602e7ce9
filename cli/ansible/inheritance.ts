import { type AnsibleVariables, type AnsibleListing, listingLimits, tooDeeplyNested } from './listing.ts'

/** Flattens nested groups, and gives each host the variables that Ansible would. */

export interface FlatGroup {
  readonly name: string
  /** Includes the hosts of nested groups. */
  readonly hosts: readonly string[]
  readonly vars: AnsibleVariables
}

/**
 * Returns the groups from the weakest to the strongest: by depth, priority and name. Source: `sort_groups` in
 * ansible-core 2.19, lib/ansible/inventory/helpers.py.
 */
export function flatGroups(listing: AnsibleListing): readonly FlatGroup[] {
  const depths = depthsOf(listing)
  const depth = ({ name }: FlatGroup) => depths.get(name) ?? 1
  const priority = ({ vars }: FlatGroup) => Number(vars['ansible_group_priority'] ?? 1)
  return [...listing.groups]
    .map(([name, { vars }]) => ({ name, vars, hosts: hostsBelow(listing, name) }))
    .toSorted((a, b) => depth(a) - depth(b) || priority(a) - priority(b) || (a.name < b.name ? -1 : 1))
}

/** Returns the length of the longest path from `all` to each group. */
function depthsOf({ groups }: AnsibleListing): ReadonlyMap<string, number> {
  const depths = new Map<string, number>()
  let level = new Set(['all'])
  for (let depth = 0; level.size > 0; depth++) {
    if (depth > listingLimits.depth) throw tooDeeplyNested()
    for (const name of level) depths.set(name, depth)
    level = new Set([...level].flatMap((name) => groups.get(name)?.children ?? []))
  }
  return depths
}

function hostsBelow({ groups, hosts }: AnsibleListing, top: string): readonly string[] {
  if (top === 'all') return [...hosts.keys()]
  const names = new Set([top])
  for (const name of names) for (const child of groups.get(name)?.children ?? []) names.add(child)
  return [...new Set([...names].flatMap((name) => groups.get(name)?.hosts ?? []))]
}

const byName = new Intl.Collator('en', { numeric: true }).compare

/** Returns the variables of each host, with the hosts sorted by name. */
export function effectiveVariables(
  { hosts }: AnsibleListing,
  groups: readonly FlatGroup[],
): ReadonlyMap<string, AnsibleVariables> {
  const inherited = new Map<string, AnsibleVariables>()
  for (const group of groups)
    for (const host of group.hosts) inherited.set(host, { ...inherited.get(host), ...group.vars })
  return new Map(
    [...hosts]
      .toSorted(([a], [b]) => byName(a, b))
      .map(([host, own]) => [host, { ...inherited.get(host), ...own }]),
  )
}
