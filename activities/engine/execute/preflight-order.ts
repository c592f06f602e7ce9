import type { Catalogue, PreconditionSpec } from '../../../dsl/program/action-spec.ts'
import type { UpcomingChange } from '../../../workflows/contract/preflight.ts'

/**
 * Returns the preconditions of a change that can be checked before the earlier changes are made. Those are left out
 * whose inputs are unknown, or that an earlier change may establish. Pure.
 */
export function checkableNow(
  change: UpcomingChange,
  earlier: readonly UpcomingChange[],
  catalogue: Catalogue,
): readonly PreconditionSpec[] {
  const { preconditions = [] } = catalogue.get(change.action ?? '') ?? {}
  return preconditions.filter(({ inputs, establishedBy, onAnyHost }) => {
    if (inputs.some((field) => change.unknown.includes(field))) return false
    const hosts = hostsIn(change, inputs)
    return !earlier.some((one) => {
      const isOpaque = one.action === undefined || catalogue.get(one.action)?.opaque === true
      if (!isOpaque && !establishedBy.includes(one.action ?? '')) return false
      return onAnyHost === true || mayOverlap(hosts, changedHosts(one))
    })
  })
}

/** True if an earlier change names a host of this one. Pure. */
export function isTouchedBy(earlier: readonly UpcomingChange[], change: UpcomingChange): boolean {
  const hosts = changedHosts(change)
  return earlier.some((one) => changedHosts(one).some((host) => hosts.includes(host)))
}

/** An empty list stands for no certain host. */
const mayOverlap = (left: readonly string[], right: readonly string[]): boolean =>
  left.length === 0 || right.length === 0 || left.some((host) => right.includes(host))

const changedHosts = (change: UpcomingChange): readonly string[] => hostsIn(change, ['host', 'hosts', 'to'])

function hostsIn({ with: known, unknown }: UpcomingChange, fields: readonly string[]): readonly string[] {
  const naming = fields.filter((field) => ['host', 'hosts', 'to', 'from'].includes(field))
  if (naming.some((field) => unknown.includes(field))) return []
  return naming
    .flatMap((field) => [known[field]].flat())
    .filter((host) => typeof host === 'string' && host !== '')
    .map(String)
}
