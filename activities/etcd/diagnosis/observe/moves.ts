import { attempt } from '../../../common/failure.ts'
import { layoutOn } from '../../access/client/look-up.ts'
import type { MemberView } from '../../quorum/status/inspection.ts'
import {
  compareLogEnds,
  readDataDirectories,
  type LogEnd,
  logEnd,
} from '../../access/host/data-directories.ts'
import type { ObservedHost, SurveyedMove, Observation } from './observation.ts'
import type { ClusterScope } from '../../access/host/etcd-host.ts'

/** A member's data directory and the last position in its WAL. */
export interface MemberData {
  readonly host: string
  readonly path: string
  readonly inPlace: boolean
  readonly end: LogEnd
}

/** A member whose move between two hosts did not finish. */
export interface InterruptedMove {
  readonly member: MemberView
  readonly from: ObservedHost
  readonly to: ObservedHost
  readonly clusterId: string
  /** True if it is the only voting member, so that each copy of it is a quorum. */
  readonly isAlone?: boolean
  readonly hosts: readonly ObservedHost[]
}

/** Finds members whose peer URL or data is not on the host that the inventory specifies, and evaluates each. */
export function findMoves(scope: ClusterScope, { etcd, hosts }: Pick<Observation, 'etcd' | 'hosts'>) {
  const all = etcd.members.flatMap((member): InterruptedMove[] => {
    const from = hosts.find(({ host }) => host === member.host)
    const free = hosts.filter((host) => host.member === '' && !host.leftOut)
    const to =
      free.find(({ host }) => host === member.peerHost) ?? free.find(({ memberId }) => memberId === member.id)
    const isVoter = member.id !== '' && !member.isLearner && etcd.quorumLives === 'yes'
    // If another member lives on the old host, the inventory is wrong about both, and that host must stay in service.
    const isTaken = etcd.members.some(
      ({ id, peerHost }) => id !== member.id && id === from?.memberId && peerHost === from.host,
    )
    // A second cluster that accepts writes there is a split, and finishing a move would give it up.
    const isSplit = member.stray && (from?.status?.leader ?? '0') !== '0'
    return isVoter && !isTaken && !isSplit && from && to
      ? [{ member, from, to, clusterId: etcd.clusterId, hosts, isAlone: etcd.voters === 1 }]
      : []
  })
  return Promise.all(
    all.map(async (between) => {
      const answering = [between.from, between.to].filter(({ reachable }) => reachable)
      const read = ({ host }: ObservedHost) => dataOf(scope, host, between.member.id)
      return judgeMove(between, await attempt(async () => (await Promise.all(answering.map(read))).flat()))
    }),
  )
}

async function dataOf({ context, cluster }: ClusterScope, name: string, id: string) {
  const host = context.host(name)
  const { inPlace, aside } = await readDataDirectories(host, layoutOn(cluster, name))
  const own = [...(inPlace ? [inPlace] : []), ...aside].filter(({ identity }) => identity?.memberId === id)
  return Promise.all(
    own.map(async (each): Promise<MemberData> => {
      return { host: name, path: each.path, inPlace: each === inPlace, end: await logEnd(host, each.log) }
    }),
  )
}

/**
 * Decides how to resolve an interrupted move. The member goes back to the host where it is known to work, unless it has
 * already run on the other host. etcd must start from the copy with the longest log; `service.start` checks this again.
 */
export function judgeMove(
  between: InterruptedMove,
  data: { readonly value: readonly MemberData[] } | { readonly why: string },
): SurveyedMove {
  const { member, from, to } = between
  const { name, id } = member
  const move = (way: SurveyedMove['way'], why: string, more: Partial<SurveyedMove> = {}): SurveyedMove => ({
    member: name,
    from: from.host,
    to: to.host,
    way,
    why,
    putBack: '',
    leaveOut: false,
    formerId: '',
    ...more,
  })
  if (!to.reachable)
    return move('unknown', `${to.host} is unreachable, so Quorate cannot tell whether ${name} has run there.`)
  if ('why' in data)
    return move('unknown', `Could not determine which copy of ${name}'s data is newer: ${data.why}`)
  const [runsThere, runsHere] = [to, from].map((host) => host.service === 'running' && host.memberId === id)
  if (runsThere && runsHere)
    return move(
      'unknown',
      `etcd is running with the data of ${name} on both hosts, as after cloning a machine. Stop it on ${member.peerHost === to.host ? from.host : to.host} immediately: ${between.isAlone ? 'both accept writes, which cannot be merged' : 'the other members do not connect to it there'}.`,
    )
  const leaveOut = !from.reachable || (from.data !== 'none' && from.memberId !== id)
  const finish = (why: string) =>
    move('finish', why, {
      leaveOut,
      formerId: leaveOut ? formerClusterId(between.hosts, between.clusterId, from) : '',
    })
  if (runsThere) return finish(`${name} is running on ${to.host}.`)
  if (runsHere) return move('back', `${name} is running on ${from.host}.`)
  if (!from.reachable)
    return move('unknown', `${from.host} is unreachable, so Quorate cannot tell whether it has newer data.`)
  const newest = data.value.filter(({ end }) =>
    data.value.every((each) => compareLogEnds(end, each.end) >= 0),
  )
  const here = newest.filter(({ host }) => host === from.host)
  const own = here.find(({ inPlace }) => inPlace) ?? here.findLast(({ path }) => setAsideName.test(path))
  if (own && (own.inPlace || from.data === 'none')) {
    const why = `${name} has written nothing on ${to.host}, so its data on ${from.host} is current.`
    return move('back', why, { putBack: own.inPlace ? '' : own.path })
  }
  if (to.service === 'restarting' && to.lastStart.remedy === 'replace')
    return move('remove', `${name} cannot start from its newest data on ${to.host}. ${to.lastStart.text}`)
  if (newest.some(({ host, inPlace }) => host === to.host && inPlace))
    return finish(`The newest data of ${name} is on ${to.host}. etcd must not be started on ${from.host}.`)
  return move('remove', `The newest data of ${name} is not in the data directory of either host.`)
}

/** Returns the cluster ID from before a restore, based on the data that was most recently moved aside. */
export function formerClusterId(
  hosts: readonly ObservedHost[],
  clusterId: string,
  from?: ObservedHost,
): string {
  const timeOf = (path: string): string => setAsideName.exec(path)?.[2] ?? ''
  const copies = hosts.flatMap((host) => host.copies).filter(({ path }) => setAsideName.test(path))
  const latest = copies.toSorted((one, other) => timeOf(other.path).localeCompare(timeOf(one.path)))
  return (
    [from, ...latest].map((each) => each?.clusterId ?? '').find((id) => id !== '' && id !== clusterId) ?? ''
  )
}

/** The suffix that `dir.setAside` appends: the run key and a timestamp. */
const setAsideName = /\.quorate-([^/]+)-(\d{8}T\d{6}Z)$/

/** Returns when a run moved a directory aside, or undefined if none did. */
export function setAsideMs(path: string): number | undefined {
  const time = setAsideName.exec(path)?.[2]
  return time ? Date.parse(time.replace(/^(....)(..)(..T..)(..)/, '$1-$2-$3:$4:')) : undefined
}

/**
 * Returns the data that a restore moved aside on member hosts, provided that the restore has not yet installed new
 * data. A recovery only sees data in the data directory. Copies older than the fence are stale and are ignored.
 */
export function setAsideByRestore(hosts: readonly ObservedHost[]): { host: string; path: string }[] {
  const found = hosts.flatMap(({ host, member, data, fencedAt, copies }) => {
    const isNew = (path: string): boolean => (setAsideName.exec(path)?.[2] ?? '') >= fencedAt
    const own = copies.findLast(({ path, memberId }) => memberId !== '' && isNew(path))
    return member !== '' && data === 'none' && fencedAt !== '' && own ? [{ host, ...own }] : []
  })
  // Data that is neither fenced nor in use was created by the restore and may have accepted writes since.
  const isRestored = ({ data, clusterId, fenced, fenceDamaged, service }: ObservedHost): boolean =>
    data === 'there' &&
    (found.some((old) => old.clusterId !== clusterId) || (!fenced && !fenceDamaged && service !== 'running'))
  return hosts.some((host) => !host.leftOut && isRestored(host))
    ? []
    : found.map(({ host, path }) => ({ host, path }))
}
