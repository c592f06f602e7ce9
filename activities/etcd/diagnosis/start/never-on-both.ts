import { uncapitalized } from '../../../../dsl/util/text.ts'
import type { ActionContext } from '../../../engine/action/action.ts'
import {
  compareLogEnds,
  readDataDirectories,
  type DataDirectories,
  type LogEnd,
  logEnd,
} from '../../access/host/data-directories.ts'
import { checkLastRanHere } from '../../access/host/last-ran-here.ts'
import type { Identity } from '../../access/host/wal-head.ts'
import type { Membership } from '../../access/client/answers.ts'
import type { EtcdCluster } from '../../access/client/cluster.ts'
import { EtcdError } from '../../access/client/errors.ts'
import { type Answer, no, unknown, yes } from '../../../common/answer.ts'
import { RefusedError } from '../../../common/failure.ts'
import { parseUrl } from '../../config/formats/urls.ts'
import { isOwnAddress } from '../../config/files/own-addresses.ts'
import { whyNoAnswer } from '../../quorum/status/reached-by.ts'
import { isMadeBy } from '../../access/host/made-by-run.ts'
import { type EtcdHost, etcdHost } from '../../access/host/etcd-host.ts'
import { peerUrl } from '../../../../dsl/etcd/layout.ts'

/**
 * Throws `RefusedError` if starting etcd on a host could create a second instance of a member or use stale data. Both
 * violate Raft's guarantees and can lose acknowledged writes, so every start runs this check. Returns the identity of
 * the data on the host.
 */
export async function refuseSecondInstance(target: EtcdHost, allowed?: StartAllowances): Promise<Identity> {
  const facts = await startFacts(target, allowed)
  const answer = isOnlyInstance(facts)
  if (answer.is !== 'yes')
    throw new RefusedError(`etcd was not started on ${target.name}: ${answer.why}`, { guard: 'instance' })
  const identity = facts.own.inPlace?.identity
  if (!identity)
    throw new Error('A start was allowed without data. This is a bug in Quorate. Please report it.')
  return identity
}

/** Returns what `refuseSecondInstance` would decide. The code is `stale-data` if a newer copy of the data exists. */
export const checkOnlyInstance = async (target: EtcdHost): Promise<Answer> =>
  isOnlyInstance(await startFacts(target))

export interface StartAllowances {
  /**
   * Unreachable hosts on which an operator has confirmed that etcd will never start again. Only applies if quorum is
   * lost, because a working cluster can remove the dead member first.
   */
  readonly acknowledged?: readonly string[]
  /** The host's previous address, by which the cluster may still know its member. */
  readonly former?: string | undefined
}

export interface StartFacts {
  readonly host: string
  readonly dataDir: string
  /** Peer URL of that host in the inventory. */
  readonly peerUrl: string
  /** The peer URL with the host's previous address, if the address has just changed. */
  readonly formerUrl?: string
  /** Other peer URLs of the member that reach this host through a DNS name or a second address. */
  readonly ownUrls?: readonly string[]
  readonly own: DataDirectories
  readonly others: readonly OtherHost[]
  /**
   * Hosts that are allowed to be unreachable: they cannot have this member's data, or an operator has acknowledged
   * them.
   */
  readonly excused?: readonly string[]
  /** The member list according to the other members; omitted if none responds. */
  readonly membership?: Membership
  /** The last WAL position of each copy of this member's data, by `HOST:PATH`. Empty if there is only one copy. */
  readonly ends: ReadonlyMap<string, LogEnd>
}

export interface OtherHost {
  readonly host: string
  /** Omitted if the host is unreachable. */
  readonly directories?: DataDirectories
  readonly whyUnknown?: string
  /** ID of the member that responds on that host. */
  readonly answersAs?: string
}

/** Checks that starting etcd on the host would create the only instance of its member, with its newest data. */
export function isOnlyInstance(facts: StartFacts): Answer {
  const { own, dataDir } = facts
  if (!own.inPlace)
    return no(
      `data directory ${dataDir} does not exist. Starting the member without its data would lose writes that it acknowledged.`,
    )
  const { identity, unreadable } = own.inPlace
  if (unreadable !== undefined) return unknown(uncapitalized(unreadable))
  if (!identity)
    return unknown(
      `${dataDir} has no readable WAL, so its member cannot be identified. If etcd stores its WAL in another directory, set walDir in the inventory.`,
    )
  const expected = whyNotMember(facts, identity)
  const answers = [
    ...facts.others.map((other) => isAbsentFrom(other, identity, facts.excused ?? [])),
    isNewest(facts, identity),
    expected === undefined ? yes : no(expected),
  ]
  return answers.find(({ is }) => is === 'no') ?? answers.find(({ is }) => is === 'unknown') ?? yes
}

function isAbsentFrom(other: OtherHost, identity: Identity, excused: readonly string[]): Answer {
  const { memberId } = identity
  const { host, directories, answersAs } = other
  if (answersAs === memberId)
    return no(`member ${memberId} is already running on ${host}. Stop and fence it there first.`)
  const { inPlace } = directories ?? {}
  if (inPlace && isSame(inPlace.identity, identity)) {
    const state = { no: 'could be started', yes: 'is in use', unknown: 'may be in use' }[inPlace.open]
    return no(
      `the same member's data is in ${inPlace.path} on ${host} and ${state} there. Stop etcd there and move that directory aside first.`,
    )
  }
  if (answersAs !== undefined || excused.includes(host)) return yes
  if (!directories)
    return unknown(
      `${host} is unreachable (${other.whyUnknown ?? 'no response'}) and may have the same member's data. Bring it back or, if you are certain that it will never start again, remove it from the inventory.`,
    )
  return inPlace?.unreadable === undefined
    ? yes
    : unknown(`${host} may have the same member's data. ${inPlace.unreadable}`)
}

function isNewest({ host, dataDir, ends }: StartFacts, { memberId }: Identity): Answer {
  if (ends.size === 0) return yes
  const own = ends.get(placeKey(host, dataDir))
  if (!own) return unknown(`the end of the WAL in ${dataDir} could not be read.`)
  const newer = [...ends].find(([, end]) => compareLogEnds(own, end) < 0)
  if (!newer) return yes
  return no(
    `its data is stale: ${newer[0]} has newer data for member ${memberId} (WAL segment ${newer[1].segment}, ${newer[1].written} bytes, compared with ${own.segment}, ${own.written} bytes). The member would lose writes that it acknowledged. Use the newer directory, or replace the member.`,
    'stale-data',
  )
}

function whyNotMember(
  { host, membership, peerUrl: expected, formerUrl = expected, ownUrls = [] }: StartFacts,
  identity: Identity,
): string | undefined {
  if (!membership) return undefined
  if (membership.clusterId !== identity.clusterId) {
    return `its data belongs to cluster ${identity.clusterId}, but the other members belong to cluster ${membership.clusterId}. Move the data aside.`
  }
  const entry = membership.members.find((member) => member.id === identity.memberId)
  if (!entry)
    return `member ${identity.memberId} was removed from the cluster. Move the data aside and add the member again.`
  if (entry.peerUrls.some((url) => [expected, formerUrl, ...ownUrls].some((own) => samePlace(url, own))))
    return undefined
  return `the cluster expects ${entry.name || entry.id} at ${entry.peerUrls.join(', ')}, not at ${expected} (${host}). Update its peer URL first.`
}

/** Compares two peer URLs ignoring the scheme, because a member may be migrating to TLS. */
function samePlace(one: string, other: string): boolean {
  return one.replace(/^https?:/, '') === other.replace(/^https?:/, '')
}

function placeKey(host: string, path: string): string {
  return `${host}:${path}`
}

async function startFacts(target: EtcdHost, allowed: StartAllowances = {}): Promise<StartFacts> {
  const { name: host, remote, layout, cluster, context } = target
  const { acknowledged = [], former } = allowed
  const etcd = context.cluster(cluster.name)
  const otherHosts = etcd.hosts.filter((other) => other !== host)
  const [own, others, membership] = await Promise.all([
    readDataDirectories(remote, layout),
    Promise.all(otherHosts.map((other) => otherHost(etcdHost({ cluster, host: other }, context)))),
    membershipWithout(etcd, otherHosts, context.signal),
  ])
  const silent = others
    .filter(({ directories }) => !directories || directories.inPlace?.unreadable !== undefined)
    .map((other) => other.host)
  const excused = silent.length === 0 ? [] : await excusedHosts(target, silent, acknowledged)
  const facts = { host, dataDir: layout.dataDir, peerUrl: peerUrl(layout), own, others, excused }
  const ends = await endsOfSameMember(context, facts)
  const formerUrl = former === undefined ? {} : { formerUrl: peerUrl({ ...layout, address: former }) }
  const entry = membership?.members.find(({ id }) => id === own.inPlace?.identity?.memberId)
  const ownUrls = await otherOwnUrls(target, entry?.peerUrls ?? [])
  return { ...facts, ...formerUrl, ownUrls, ends, ...(membership && { membership }) }
}

/** Asks the host which of the URLs point to it. Skips the query if a URL already matches the inventory. */
async function otherOwnUrls({ remote: host, layout }: EtcdHost, urls: readonly string[]) {
  if (urls.some((url) => samePlace(url, peerUrl(layout)))) return []
  const onPort = urls.flatMap((url) => parseUrl(url) ?? []).filter(({ port }) => port === layout.peerPort)
  const isOwn = await Promise.all(onPort.map(({ address }) => isOwnAddress(host, address, layout.address)))
  return onPort.filter((_, index) => isOwn[index]).map(({ text }) => text)
}

/**
 * Returns the hosts that are allowed to be unreachable. If this run stopped the member on this host or created its
 * data, no other host can have the same data. Otherwise, only hosts that an operator has acknowledged are exempt, and
 * only if quorum is lost.
 */
async function excusedHosts(target: EtcdHost, others: readonly string[], acknowledged: readonly string[]) {
  const { remote, layout, context } = target
  if (await checkLastRanHere(remote, layout, context.run)) return others
  if (context.quorum !== 'lost') return []
  return (await isMadeBy(remote, layout.dataDir, context.run)) ? others : acknowledged
}

async function otherHost({ name: host, remote, layout, cluster, context }: EtcdHost): Promise<OtherHost> {
  const [directories, status] = await Promise.allSettled([
    readDataDirectories(remote, layout),
    context.cluster(cluster.name).endpoint(host).status({ signal: context.signal }),
  ])
  return {
    host,
    ...(directories.status === 'fulfilled'
      ? { directories: directories.value }
      : { whyUnknown: whyNoAnswer(directories.reason) }),
    ...(status.status === 'fulfilled' && { answersAs: status.value.memberId }),
  }
}

async function membershipWithout(etcd: EtcdCluster, hosts: readonly string[], signal: AbortSignal) {
  const asked = hosts.map((host) => etcd.endpoint(host).members(true, { signal }))
  try {
    return await Promise.any(asked)
  } catch (error) {
    if (error instanceof AggregateError && error.errors.every((each) => each instanceof EtcdError))
      return undefined
    throw error
  }
}

/** Reads the last WAL position of each copy of this member's data. Each read scans a whole WAL segment. */
async function endsOfSameMember(
  context: ActionContext,
  { host, own, others }: Pick<StartFacts, 'host' | 'own' | 'others'>,
): Promise<ReadonlyMap<string, LogEnd>> {
  const identity = own.inPlace?.identity
  if (!identity) return new Map()
  const copies = [{ host, directories: own }, ...others].flatMap(({ host: on, directories }) =>
    [directories?.inPlace, ...(directories?.aside ?? [])]
      .filter((directory) => directory !== undefined)
      .filter((directory) => isSame(directory.identity, identity))
      .map(({ path, log }) => ({ on, path, log })),
  )
  if (copies.length === 1) return new Map()
  const ends = copies.map(
    async ({ on, path, log }) => [placeKey(on, path), await logEnd(context.host(on), log)] as const,
  )
  return new Map(await Promise.all(ends))
}

function isSame(one: Identity | undefined, other: Identity): boolean {
  return one?.memberId === other.memberId && one.clusterId === other.clusterId
}
