import type { BackupVerdict } from '../../../../views/backup-verdict.ts'
import { splitSentence } from '../../../../views/overview.ts'
import { sentences } from '../../../engine/action/finding.ts'
import { lostCopies, movedAside, type PlacedCopy } from '../../backup/history/copy.ts'
import { hasOwnWrites } from '../../backup/history/place.ts'
import { list, they } from '../../findings/finding.ts'
import { setAsideByRestore } from '../observe/moves.ts'
import type { Observation, ObservedHost } from '../observe/observation.ts'
import { hostsOfOldQuorum } from '../rules/hosts.ts'
import { clusterOfMembers } from '../rules/recovery.ts'
import { classifyHost, clusterOn, hasStartedEmpty, isUnmounted, obstacleOf } from '../rules/standing.ts'

export type BackupReach = Pick<BackupVerdict, 'answer' | 'restorable'> &
  Partial<Pick<BackupVerdict, 'problems'>>

/** Describes the known and unknown locations of a cluster's data. `hasLostWrites` if the served data is not the right one. */
export function dataLocation(seen: Observation, backups: BackupReach, hasLostWrites: boolean): string {
  if (seen.etcd.split) return ofSplit(seen)
  if (hasLostWrites) return ofLostWrites(seen)
  return seen.quorum.lost === 'no' ? ofServing(seen) : ofOutage(seen, backups)
}

const names = (hosts: readonly { readonly host: string }[]) => hosts.map(({ host }) => host)

/** Returns the hosts of the healthy members. A managed cluster can have members without a host. */
export const servingNames = ({ etcd }: Observation): readonly string[] =>
  etcd.members
    .filter(({ healthy, name }) => healthy && !etcd.differing.includes(name))
    .map(({ host, name }) => host || name)

function ofSplit(seen: Observation): string {
  const parts = seen.etcd.members.filter(({ reachable }) => reachable)
  const silent = names(seen.etcd.members.filter(({ reachable, host }) => !reachable && host !== ''))
  const stored = [
    ...lostCopies(seen.history)
      .filter(({ kind }) => kind === 'backup')
      .slice(0, 1),
    ...movedAside(seen.history),
  ]
  return sentences(
    `Each part has its own data: ${list(parts.map(({ host, revision }) => `${host} at revision ${revision}`))}.`,
    silent.length > 0 && `${list(silent)} may have other writes.`,
    stored.length > 0 && `Lost writes may be in: ${copiesText(stored)}.`,
  )
}

function ofServing(seen: Observation): string {
  const { etcd, history } = seen
  const hosts = servingNames(seen)
  const isCompared = etcd.comparable && etcd.members.filter(({ hash }) => hash).length >= hosts.length
  if (etcd.comparable && !etcd.agree && etcd.differing.length === 0)
    return 'The members have different data, and which is right is unknown.'
  const copies = history?.copies.filter(({ kind }) => kind === 'member') ?? []
  const own = [
    ...new Set([...copies.filter(hasOwnWrites).map((one) => copiesText([one])), ...hostsOfOldQuorum(seen)]),
  ]
  const unknown = names(copies.filter(({ place }) => place === 'unknown'))
  const data = isCompared && hosts.length > 1 ? 'the same data' : 'the data'
  return sentences(
    hosts.length === 0
      ? 'No member is known to be healthy, so the state of the data is unknown.'
      : `${they(hosts, 'serves', 'serve')} ${data}${etcd.revision > 0 ? `, at revision ${etcd.revision}` : ''}.`,
    own.length > 0 && `${list(own)} may have writes that the cluster lacks.`,
    unknown.length > 0 && `The data on ${list(unknown)} could not be compared.`,
  )
}

const placeText = ({ kind, host, path }: PlacedCopy): string =>
  kind === 'member' ? host : kind === 'backup' ? `a backup on ${host}` : `${host}:${path}`

const copiesText = (copies: readonly PlacedCopy[]): string =>
  list(copies.map((one) => `${placeText(one)}${one.revision < 0 ? '' : ` (revision ${one.revision})`}`))

function ofLostWrites({ history, hosts, etcd }: Observation): string {
  const lost = lostCopies(history)
  const best = lost.filter(({ kind }) => kind === 'backup').toSorted((a, b) => b.revision - a.revision)[0]
  const inPlace = [...lost.filter(({ kind }) => kind === 'member'), ...movedAside(history)]
  // A backup is only worth naming if no member is known to have all that it has.
  const isCovered = inPlace.some((one) => one.clusterId === best?.clusterId && one.revision >= best.revision)
  // Data that started empty cannot come from a snapshot of these copies.
  const copies = [...inPlace, ...(best && !isCovered ? [best] : [])].map((one) =>
    history?.startedEmpty ? { ...one, isUnproven: false } : one,
  )
  const unmounted = names(hosts.filter(isUnmounted))
  const unseen = names(
    hosts.filter(
      ({ member, reachable, noLogin }) =>
        member !== '' && !reachable && !noLogin && !etcd.byName[member]?.healthy,
    ),
  )
  const highest = Math.max(...lost.map(({ revision }) => revision))
  const isPartial = copies.every(({ revision }) => revision >= 0 && revision < highest)
  return sentences(
    unmounted.length > 0 && `Your data may be on the disk that is not mounted on ${list(unmounted)}.`,
    copies.length > 0
      ? holdersText(copies, history?.served.host ?? '', isPartial || unmounted.length + unseen.length > 0)
      : unmounted.length === 0 && 'No copy of the lost writes was found.',
    copies.length > 0 && isPartial && `The cluster had reached revision ${highest}.`,
    unseen.length > 0 && `${list(unseen)} cannot be reached, and may have newer data.`,
  )
}

/** Calls a copy "your data" only if nothing suggests that it lacks writes. */
function holdersText(copies: readonly PlacedCopy[], served: string, mayBePartial: boolean): string {
  const { revision, clusterId } = copies[0] ?? { revision: -1, clusterId: '' }
  const each = copiesText(copies)
  if (copies.every(({ superseded }) => superseded))
    return `The data on ${served} is the original. The other writes are in: ${each}.`
  if (copies.some(({ isUnproven }) => isUnproven)) return `Lost writes may be in: ${each}.`
  const areWhole = copies.every(
    (one) =>
      one.kind !== 'backup' && !one.overtaken && one.revision === revision && one.clusterId === clusterId,
  )
  if (mayBePartial || !areWhole || (revision < 0 && copies.length > 1)) return `Lost writes are in: ${each}.`
  return `${they(copies.map(placeText), 'has', 'have')} your data${revision < 0 ? '' : `, up to revision ${revision}`}.`
}

type DataState = 'there' | 'aside' | 'foreign' | 'none' | 'notFound' | 'damaged' | 'unknown'

function stateOf(host: ObservedHost, { hosts }: Observation): DataState {
  if (names(setAsideByRestore(hosts)).includes(host.host)) return 'aside'
  // The data may be intact, just not where etcd looks for it.
  if (isUnmounted(host) || obstacleOf(host, 'other-data')?.breaks) return 'unknown'
  const standing = classifyHost(host)
  if (standing === 'unknown' || standing === 'unreachable') return 'unknown'
  if (standing === 'empty') return 'none'
  if (standing === 'damaged') return hasStartedEmpty(host) ? 'notFound' : 'damaged'
  if (clusterOn(host) !== '' && clusterOn(host) !== clusterOfMembers(hosts)) return 'foreign'
  return host.status || host.data === 'there' ? 'there' : 'unknown'
}

function ofOutage(seen: Observation, { answer, restorable, problems }: BackupReach): string {
  const members = seen.hosts.filter(({ member }) => member !== '')
  const on = (state: DataState) => members.filter((host) => stateOf(host, seen) === state)
  const say = (state: DataState, words: (hosts: readonly string[]) => string) =>
    on(state).length > 0 && words(names(on(state)))
  const revisions = on('there').map(({ status, database }) => (status ?? database)?.revision ?? 0)
  const highest = Math.max(0, ...revisions)
  // The log of a stopped member can be ahead of its database.
  const reach = highest > 0 ? `, up to at least revision ${highest}` : ''
  // An obstacle to the recovery is the subject of the next lines.
  const doubt = problems?.find(({ code, isDecisive }) => isDecisive && code !== 'recovery-obstructed')
  const backup = restorable
    ? answer === 'yes'
      ? `The backups reach revision ${restorable.revision}.`
      : sentences(
          `The backups reach revision ${restorable.revision}, but are in doubt.`,
          doubt && splitSentence(doubt.message)[0],
        )
    : answer === 'no'
      ? 'No usable backup was found.'
      : 'The state of the backups is unknown.'
  return sentences(
    say('there', (hosts) => `${they(hosts, 'has', 'have')} data${reach}.`),
    say('aside', (hosts) => `The data on ${list(hosts)} was moved aside.`),
    say('none', (hosts) => `${they(hosts, 'has', 'have')} no data.`),
    say('notFound', (hosts) => `etcd found no data on ${list(hosts)}.`),
    say('damaged', (hosts) => `The data on ${list(hosts)} is damaged.`),
    say('foreign', (hosts) => `${they(hosts, 'has', 'have')} another cluster's data.`),
    say('unknown', (hosts) => `The state of the data on ${list(hosts)} is unknown.`),
    members.length === 0 && 'The state of the data is unknown.',
    on('there').length < Math.max(1, seen.etcd.quorum) && backup,
  )
}
