import { hasAlarm } from '../inspect/inspection.ts'
import { run, type RunProposal } from '../messages/remedies.ts'
import type { Observation, ObservedHost } from '../observe/observation.ts'
import { blockers } from './standing.ts'

/** Returns the hosts that can get a new member. */
export const sparesOf = (hosts: readonly ObservedHost[]): readonly ObservedHost[] =>
  hosts.filter(
    ({ member, leftOut, reachable, data, service }) =>
      member === '' && !leftOut && reachable && data === 'none' && service === 'stopped',
  )

/** Returns the input with which a person confirms that etcd stays off on those hosts that do not answer. */
export function confirming(hosts: readonly ObservedHost[]): Readonly<Record<string, string>> {
  const silent = hosts.filter(({ reachable, leftOut }) => !reachable && !leftOut).map(({ host }) => host)
  return silent.length === 0 ? {} : { acknowledgeUnreachable: silent.join(',') }
}

/** A member is given up only if a read through the quorum has shown that the others serve. */
export const removal = (
  { etcd }: Observation,
  member: string,
  own: readonly ObservedHost[],
): readonly RunProposal[] =>
  etcd.quorumLives === 'yes'
    ? [{ ...run('etcd-remove-member', { member, ...confirming(own) }), discards: 'member' }]
    : []

/** Returns the ways to replace the member of a host, the best first. The last one only removes it. */
export function replacements(seen: Observation, own: ObservedHost): readonly RunProposal[] {
  const { etcd } = seen
  const { member } = own
  const othersAreWell = etcd.members.every(({ name, id, healthy }) => healthy || name === member || id === '')
  const canAdd = etcd.quorumLives === 'yes' && othersAreWell && !hasAlarm(etcd, 'NOSPACE')
  const replacing = (to: ObservedHost): RunProposal => ({
    ...run('etcd-replace-member', {
      member,
      to: to.host,
      ...confirming([own]),
      ...(to === own && etcd.byName[member]?.healthy && { inPlace: 'true' }),
    }),
    discards: 'member',
  })
  return [
    ...(canAdd ? destinations(seen, own).slice(0, 2).map(replacing) : []),
    ...removal(seen, member, [own]),
  ]
}

/** Prefers a spare that is ready, because the member's own disk may be the cause. */
function destinations({ hosts, etcd, ways }: Observation, own: ObservedHost): readonly ObservedHost[] {
  const serving = new Set(etcd.members.filter(({ healthy }) => healthy).map(({ host }) => host))
  const connected = sparesOf(hosts).filter(
    ({ host }) => !ways.some(({ from, to, state }) => from === host && serving.has(to) && state === 'closed'),
  )
  const ready = connected.filter(({ version }) => version === etcd.version)
  return [...new Set([...ready, ...(own.reachable && blockers(own).length === 0 ? [own] : []), ...connected])]
}
