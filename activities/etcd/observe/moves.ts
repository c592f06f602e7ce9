import type { Cluster } from '../../../dsl/inventory/inventory.ts'
import type { ActionContext } from '../../engine/action/action.ts'
import { attempt } from '../../common/failure.ts'
import { layoutOn } from '../client/look-up.ts'
import type { MemberView } from '../inspect/inspection.ts'
import { compareLogEnds, readDataDirectories, type LogEnd, logEnd } from '../host/data-directories.ts'
import type { ObservedHost, SurveyedMove, Observation } from './observation.ts'

/** A data directory of a member, with the end of its log. */
export interface MemberData {
  readonly host: string
  readonly path: string
  readonly inPlace: boolean
  readonly end: LogEnd
}

/** A member between two hosts. */
export interface InterruptedMove {
  readonly member: MemberView
  readonly from: ObservedHost
  readonly to: ObservedHost
  readonly clusterId: string
  readonly hosts: readonly ObservedHost[]
}

/** Finds the members whose peer URL or data is on another host than the inventory says, and judges each. */
export function findMoves(
  context: ActionContext,
  cluster: Cluster,
  { etcd, hosts }: Pick<Observation, 'etcd' | 'hosts'>,
): Promise<SurveyedMove[]> {
  const all = etcd.members.flatMap((member): InterruptedMove[] => {
    const from = hosts.find(({ host }) => host === member.host)
    const free = hosts.filter((host) => host.member === '' && !host.leftOut)
    const to =
      free.find(({ host }) => host === member.peerHost) ?? free.find(({ memberId }) => memberId === member.id)
    const isVoter = member.id !== '' && !member.isLearner && etcd.quorumLives === 'yes'
    return isVoter && from && to ? [{ member, from, to, clusterId: etcd.clusterId, hosts }] : []
  })
  return Promise.all(
    all.map(async (between) => {
      const answering = [between.from, between.to].filter(({ reachable }) => reachable)
      const read = ({ host }: ObservedHost) => dataOf(context, cluster, host, between.member.id)
      return judgeMove(between, await attempt(async () => (await Promise.all(answering.map(read))).flat()))
    }),
  )
}

async function dataOf(context: ActionContext, cluster: Cluster, name: string, id: string) {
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
 * Decides how an interrupted move ends. The member goes back to the host on which it is known to work, unless it has run
 * on the other one. Only the data with the longest log may start, which `service.start` checks again. Pure.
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
    return move('unknown', `${to.host} does not answer, so it is unknown whether ${name} has run there.`)
  if ('why' in data) return move('unknown', `It is unknown which data of ${name} is newer: ${data.why}`)
  const [runsThere, runsHere] = [to, from].map((host) => host.service === 'running' && host.memberId === id)
  if (runsThere && runsHere)
    return move(
      'unknown',
      `etcd runs with the data of ${name} on both hosts. Stop it on one of them at once.`,
    )
  const leaveOut = !from.reachable || (from.data !== 'none' && from.memberId !== id)
  const finish = (why: string) =>
    move('finish', why, { leaveOut, formerId: leaveOut ? formerId(between) : '' })
  if (runsThere) return finish(`${name} runs on ${to.host}.`)
  if (runsHere) return move('back', `${name} runs on ${from.host}.`)
  if (!from.reachable)
    return move('unknown', `${from.host} does not answer, so it is unknown whether it has newer data.`)
  const newest = data.value.filter(({ end }) =>
    data.value.every((each) => compareLogEnds(end, each.end) >= 0),
  )
  const here = newest.filter(({ host }) => host === from.host)
  const own = here.find(({ inPlace }) => inPlace) ?? here.findLast(({ path }) => setAsideName.test(path))
  if (own && (own.inPlace || from.data === 'none'))
    return move(
      'back',
      `${name} has written nothing on ${to.host}, so its data on ${from.host} is current.`,
      {
        putBack: own.inPlace ? '' : own.path,
      },
    )
  if (newest.some(({ host, inPlace }) => host === to.host && inPlace))
    return finish(`The newest data of ${name} is on ${to.host}. etcd must not be started on ${from.host}.`)
  return move('remove', `The newest data of ${name} is in place on neither host.`)
}

/** Returns the ID that the cluster had before a restore, from the data that was set aside last. */
function formerId({ from, hosts, clusterId }: InterruptedMove): string {
  const timeOf = (path: string): string => setAsideName.exec(path)?.[2] ?? ''
  const copies = hosts.flatMap((host) => host.copies).filter(({ path }) => setAsideName.test(path))
  const latest = copies.toSorted((one, other) => timeOf(other.path).localeCompare(timeOf(one.path)))
  return [from, ...latest].map((each) => each.clusterId).find((id) => id !== '' && id !== clusterId) ?? ''
}

/** The end of the name that `dir.setAside` gives: the key of the run, and the time. */
const setAsideName = /\.quorate-([^/]+)-(\d{8}T\d{6}Z)$/

/**
 * Returns the data that a restore has set aside on the hosts of members, if it has put no new data in place yet. A recovery
 * sees only data that is in place. Older copies are stale, so only those count that are as new as the fence. Pure.
 */
export function setAsideByRestore(hosts: readonly ObservedHost[]): { host: string; path: string }[] {
  const found = hosts.flatMap(({ host, member, data, fencedAt, copies }) => {
    const isNew = (path: string): boolean => (setAsideName.exec(path)?.[2] ?? '') >= fencedAt
    const own = copies.findLast(({ path, memberId }) => memberId !== '' && isNew(path))
    return member !== '' && data === 'none' && fencedAt !== '' && own ? [{ host, ...own }] : []
  })
  // Data that is neither fenced nor in use was made by the restore, and may have taken writes since.
  const isRestored = ({ data, clusterId, fenced, service }: ObservedHost): boolean =>
    data === 'there' &&
    (found.some((old) => old.clusterId !== clusterId) || (!fenced && service !== 'running'))
  return hosts.some((host) => !host.leftOut && isRestored(host))
    ? []
    : found.map(({ host, path }) => ({ host, path }))
}
