import type { Catalogue, PreconditionSpec } from '../../../dsl/program/action-spec.ts'
import type { UpcomingChange } from '../../../workflows/contract/preflight.ts'

/**
 * Returns the preconditions of a change that can be checked before the earlier changes are made. Omits preconditions
 * whose inputs are unknown or that an earlier change may satisfy.
 */
export function checkableNow(
  change: UpcomingChange,
  earlier: readonly UpcomingChange[],
  catalogue: Catalogue,
): readonly PreconditionSpec[] {
  const { preconditions = [] } = catalogue.get(change.action ?? '') ?? {}
  return preconditions.filter(({ name, inputs, establishedBy, onAnyHost }) => {
    if (inputs.some((field) => change.unknown.includes(field))) return false
    const hosts = hostsIn(change, inputs)
    return !earlier.some((one) => {
      const { opaque = one.action === undefined, establishes } = catalogue.get(one.action ?? '') ?? {}
      if (!opaque && !establishes?.includes(name) && !establishedBy.includes(one.action ?? '')) return false
      return onAnyHost === true || mayOverlap(hosts, changedHosts(one))
    })
  })
}

/** Returns true if an earlier change affects any host that this change affects. */
export function isTouchedBy(earlier: readonly UpcomingChange[], change: UpcomingChange): boolean {
  const hosts = changedHosts(change)
  return earlier.some((one) => changedHosts(one).some((host) => hosts.includes(host)))
}

/**
 * Returns a function that lists the changes before a given index. The list keeps only what `checkableNow` and
 * `isTouchedBy` need. For each action, it keeps the first use overall, the first use on a host that is not yet known,
 * and the first use on each host affected by the change at the given index.
 */
export function earlierChanges(
  changes: readonly UpcomingChange[],
): (index: number) => readonly UpcomingChange[] {
  const [anyHost, noHost] = [Symbol('any'), Symbol('none')]
  const firsts = new Map<string | symbol, Map<string | undefined, number>>()
  for (const [index, change] of changes.entries()) {
    const hosts = changedHosts(change)
    for (const host of [anyHost, ...(hosts.length === 0 ? [noHost] : hosts)]) {
      const byAction = firsts.get(host) ?? new Map<string | undefined, number>()
      if (!byAction.has(change.action)) firsts.set(host, byAction.set(change.action, index))
    }
  }
  return (index) => {
    const change = changes[index]
    const hosts = change ? hostFields.flatMap((field) => hostsIn(change, [field])) : []
    const found = [anyHost, noHost, ...hosts].flatMap((host) => [...(firsts.get(host)?.values() ?? [])])
    return [...new Set(found)].flatMap((first) => (first < index ? (changes[first] ?? []) : []))
  }
}

const hostFields = ['host', 'hosts', 'to', 'from']

/** Returns true if two host lists may overlap. An empty list means that the host is not yet known. */
const mayOverlap = (left: readonly string[], right: readonly string[]): boolean =>
  left.length === 0 || right.length === 0 || left.some((host) => right.includes(host))

const changedHosts = (change: UpcomingChange): readonly string[] => hostsIn(change, ['host', 'hosts', 'to'])

function hostsIn({ with: known, unknown }: UpcomingChange, fields: readonly string[]): readonly string[] {
  const naming = fields.filter((field) => hostFields.includes(field))
  if (naming.some((field) => unknown.includes(field))) return []
  return naming
    .flatMap((field) => [known[field]].flat())
    .filter((host) => typeof host === 'string' && host !== '')
    .map(String)
}
