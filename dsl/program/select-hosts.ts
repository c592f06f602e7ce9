import { own } from '../util/json.ts'
import { alternatives, listed } from '../util/near.ts'
import { fits } from '../util/wildcard.ts'

type Labels = Readonly<Record<string, string>>

/** The part of an `Inventory` that host selection uses. */
export interface SelectableHosts {
  readonly hosts: Readonly<Record<string, { readonly labels?: Labels }>>
  readonly groups?: Readonly<Record<string, readonly string[]>>
}

/** The names that a selection of hosts or clusters matches. */
export type Selected =
  | { readonly ok: true; readonly names: readonly string[] }
  /** Describes the problem and how to fix it. For hosts, this is a clause. */
  | { readonly ok: false; readonly message: string }

/** The maximum number of labels and patterns. Each one is matched against every host. */
const maxSearches = 100

/** True if a term is a plain host or group name. */
export const isPlainName = (term: string): boolean => !/[=*&!]/.test(term)

const isLabel = (term: string): boolean => /^[^&!]*=[^&]*$/.test(term)

/**
 * Returns the hosts selected by the terms, without duplicates.
 *
 * - Hosts (`web-1`), groups (`web`), patterns (`web-*`) and terms with `&` (`web&zone=a`) add hosts, in order.
 * - Labels (`zone=a`) filter those hosts, or all hosts if none were added. Values for the same label are ORed.
 * - A `!` prefix excludes the term's hosts.
 *
 * A term that matches nothing is an error, because it is probably misspelled. The result may be empty.
 */
export function selectHosts(terms: readonly string[], inventory: SelectableHosts): Selected {
  if (hasTooManySearches(terms))
    return { ok: false, message: `a selection can have at most ${maxSearches} labels and patterns` }
  const matched = new Map(terms.map((term) => [term, hostsMatching(term, inventory)]))
  const isGroup = (term: string) => own(inventory.groups ?? {}, withoutNot(term)) !== undefined
  const unused = terms.find((term) => matched.get(term)?.length === 0 && !isGroup(term))
  if (unused !== undefined) return { ok: false, message: noMatch(withoutNot(unused), inventory) }
  const hostsOf = (some: readonly string[]) => new Set(some.flatMap((term) => matched.get(term) ?? []))
  const labels = terms.filter(isLabel)
  const added = terms.filter((term) => !isLabel(term) && !term.startsWith('!'))
  const required = [...new Set(labels.map(keyOf))].map((key) =>
    hostsOf(labels.filter((label) => keyOf(label) === key)),
  )
  const hasLabels = (host: string) => required.every((hosts) => hosts.has(host))
  const dropped = added.find((term) => Object.hasOwn(inventory.hosts, term) && !hasLabels(term))
  if (dropped !== undefined) {
    const message = `"${dropped}" does not match ${listed(labels)}, and labels filter the selection; remove either the host or the labels`
    return { ok: false, message }
  }
  const excluded = hostsOf(terms.filter((term) => term.startsWith('!')))
  const isFromAll = added.length === 0 && terms.length > 0
  const candidates = isFromAll ? Object.keys(inventory.hosts).toSorted() : [...hostsOf(added)]
  return { ok: true, names: candidates.filter((host) => hasLabels(host) && !excluded.has(host)) }
}

/** Returns the hosts that the result of a selection depends on. */
export function hostsConcerned(terms: readonly string[], inventory: SelectableHosts): readonly string[] {
  if (terms.length === 0 || hasTooManySearches(terms)) return []
  if (terms.every((term) => term.startsWith('!'))) return Object.keys(inventory.hosts)
  return terms.flatMap((term) => hostsMatching(term, inventory))
}

const hasTooManySearches = (terms: readonly string[]): boolean =>
  terms.filter((term) => !isPlainName(withoutNot(term))).flatMap((term) => term.split('&')).length >
  maxSearches

export const withoutNot = (term: string): string => term.replace(/^!\s*/, '')

const keyOf = (label: string): string => label.slice(0, label.indexOf('=')).trim()

/** Returns the hosts that one term matches, regardless of whether it adds, filters or excludes them. */
export function hostsMatching(term: string, inventory: SelectableHosts): readonly string[] {
  const parts = [...new Set(withoutNot(term).split('&'))]
  const [first = [], ...others] = parts.map((part) => hostsOfPart(part.trim(), inventory))
  const sets = others.map((hosts) => new Set(hosts))
  return first.filter((host) => sets.every((hosts) => hosts.has(host)))
}

function hostsOfPart(part: string, { hosts, groups = {} }: SelectableHosts): readonly string[] {
  if (isPlainName(part)) return own(groups, part) ?? (Object.hasOwn(hosts, part) ? [part] : [])
  const [key, wanted] = [keyOf(part), part.slice(part.indexOf('=') + 1).trim()]
  const matches = (host: string) => {
    const value = part.includes('=') ? own(hosts[host]?.labels ?? {}, key) : host
    return value !== undefined && fits(wanted, value)
  }
  return Object.keys(hosts).filter(matches).toSorted()
}

function noMatch(term: string, inventory: SelectableHosts): string {
  if (!isPlainName(term)) return `"${term}" matches no hosts; ${selectable(inventory)}`
  const names = [...Object.keys(inventory.groups ?? {}), ...Object.keys(inventory.hosts)]
  return `the inventory has no host or group named "${term}"; ${alternatives(term, names)}`
}

/** Returns a clause that lists the groups, labels and hosts available for selection. */
export function selectable({ hosts, groups = {} }: SelectableHosts): string {
  const offers = Object.entries({
    groups: Object.keys(groups).filter((name) => groups[name]?.length !== 0),
    labels: labelsIn(hosts),
    hosts: Object.keys(hosts),
  }).flatMap(([kind, names]) => (names.length === 0 ? [] : [`${kind} (${listed(names, 8)})`]))
  return offers.length === 0 ? 'add hosts to the inventory' : `choose from the ${listed(offers)}`
}

/** Lists the distinct labels of hosts or clusters as `key=value`, sorted. */
export function labelsIn(all: SelectableHosts['hosts']): readonly string[] {
  const pairs = Object.values(all).flatMap(({ labels = {} }) => Object.entries(labels))
  return [...new Set(pairs.map((pair) => pair.join('=')))].toSorted()
}
