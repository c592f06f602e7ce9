import { hasAlarm } from '../../quorum/status/inspection.ts'
import { run, type RunProposal } from '../../findings/remedies.ts'
import type { Observation, ObservedHost } from '../observe/observation.ts'
import { blockers } from './standing.ts'
import { hasOwnWrites } from '../../backup/history/place.ts'

/** Returns the hosts that are available for a new member. */
export const sparesOf = (hosts: readonly ObservedHost[]): readonly ObservedHost[] =>
  hosts.filter(
    ({ member, leftOut, reachable, data, service }) =>
      member === '' && !leftOut && reachable && data === 'none' && service === 'stopped',
  )

/** Returns the input with which an operator confirms that etcd will stay off on the unreachable hosts. */
export function confirming(hosts: readonly ObservedHost[]): Readonly<Record<string, string>> {
  const silent = hosts.filter(({ reachable, leftOut }) => !reachable && !leftOut).map(({ host }) => host)
  return silent.length === 0 ? {} : { acknowledgeUnreachable: silent.join(',') }
}

/** Proposes removing a member, but only if a linearizable read has shown that the other members are serving. */
export const removal = (
  { etcd }: Observation,
  member: string,
  own: readonly ObservedHost[],
): readonly RunProposal[] =>
  etcd.quorumLives === 'yes'
    ? [{ ...run('etcd-remove-member', { member, ...confirming(own) }), discards: 'member' }]
    : []

/** Returns the options for replacing a host's member, best first. The last option only removes the member. */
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

/** Lists replacement hosts. Prefers the member's own, which clients know, unless its disk may be the cause. */
function destinations(
  { hosts, etcd, ways, history }: Observation,
  own: ObservedHost,
): readonly ObservedHost[] {
  const serving = new Set(etcd.members.filter(({ healthy }) => healthy).map(({ host }) => host))
  const connected = sparesOf(hosts).filter(
    ({ host }) => !ways.some(({ from, to, state }) => from === host && serving.has(to) && state === 'closed'),
  )
  const ready = connected.filter(({ version }) => version === etcd.version)
  const here = own.reachable && blockers(own).length === 0 ? [own] : []
  const isHostFine =
    own.data === 'none' ||
    ['staleData', 'alreadyBootstrapped'].includes(own.lastStart.cause) ||
    ![etcd.byName[own.member]?.id, ''].includes(own.memberId) ||
    history?.copies.some((copy) => copy.kind === 'member' && copy.host === own.host && hasOwnWrites(copy))
  return [...new Set([...(isHostFine ? here : []), ...ready, ...here, ...connected])]
}
