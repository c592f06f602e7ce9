import { bytesText, percent } from '../../../../dsl/util/duration.ts'
import { listedMembers } from '../../quorum/status/assess.ts'
import type { MemberView } from '../../quorum/status/inspection.ts'
import { reclaimableBytes } from '../../quorum/status/fragmentation.ts'
import type { ObservedHost, Observation } from '../observe/observation.ts'
import { hostsOfOldQuorum } from '../rules/hosts.ts'
import { frequentElections } from '../rules/recent-elections.ts'
import { inTheLast } from '../../findings/recent.ts'
import { countOf, alignedLines } from '../../../../dsl/util/text.ts'
import { lostCopies } from '../../backup/history/copy.ts'
import { unknownLag } from '../../../../dsl/inventory/member-status.ts'
import { managedAccess } from '../../../../dsl/etcd/managed.ts'

/** Returns the hosts whose members serve existing connections but do not accept new ones. */
const closedHosts = (running: Observation['running']): readonly string[] =>
  running.filter(({ closed }) => closed !== '').map(({ host }) => host)

/** Summarizes the cluster in one line. */
export function clusterSummary(seen: Observation): string {
  const old = hostsOfOldQuorum(seen).join(', ')
  const split = old && `SPLIT, THE OLD MEMBERS ON ${old} HAVE FORMED A QUORUM AND ACCEPT WRITES; `
  return `${seen.cluster}: ${split}${membersSummary(seen)}`
}

function membersSummary({ hosts, etcd, quorum, running, history, managed, recent }: Observation): string {
  const closed = closedHosts(running)
  if (etcd.split) return 'MEMBERS HAVE SPLIT INTO SEPARATE CLUSTERS'
  const healthy = etcd.members.filter((one) => one.healthy && !closed.includes(one.host)).length
  const listed = listedMembers(etcd.members)
  const gone = etcd.members.length - listed.length
  const unseen = listed.filter(({ healthy: well, serves }) => !well && serves === 'unknown').length
  const { host = '' } = etcd.byName[etcd.leader] ?? {}
  // A member keeps its name when it moves, so the name may match a different host.
  const on = host !== etcd.leader && hosts.some((one) => one.host === etcd.leader) ? ` (on ${host})` : ''
  const nobody = quorum.lost === 'yes' ? 'no leader' : 'leader unknown'
  const leads = etcd.leader === '' ? nobody : `leader ${etcd.leader}${on} (term ${etcd.raftTerm})`
  const elections = recent && quorum.lost === 'no' && frequentElections(recent)
  const margin = managed?.loadBalanced
    ? 'failure tolerance unknown'
    : etcd.margin < 0
      ? `too few known to be healthy for a quorum of ${etcd.quorum}`
      : `failure tolerance ${etcd.margin}`
  const more = { yes: 'quorum lost', unknown: 'quorum unknown', no: margin }[quorum.lost]
  const version =
    etcd.version === etcd.newestVersion ? etcd.version : `${etcd.version} to ${etcd.newestVersion}`
  return [
    `${lostCopies(history).length > 0 ? 'COMMITTED WRITES LOST, ' : ''}${healthy} of ${listed.length} members healthy`,
    ...(gone > 0 ? [`${gone} more only in the inventory`] : []),
    ...(unseen > 0 ? [`${unseen} unknown`] : []),
    ...(closed.length > 0 ? [`${closed.length} CLOSED TO NEW CLIENTS`] : []),
    leads,
    ...(elections ? [`${elections.count} ELECTIONS ${inTheLast(elections.lengthMs)}`] : []),
    more,
    ...(version === '' ? [] : [`etcd ${version}`]),
    ...(etcd.revision > 0 ? [`revision ${etcd.revision}`] : []),
    ...(etcd.alarms.length > 0 ? [etcd.alarms.join(', ')] : []),
    ...(etcd.comparable && (etcd.voters === 1 || etcd.members.filter(({ hash }) => hash).length > 1)
      ? [etcd.agree ? `data matches (hash ${etcd.hash})` : 'DATA DIFFERS']
      : []),
  ].join(', ')
}

/** Formats the member table as lines of text. */
export function memberTableLines({ etcd, databases, hosts, running, history }: Observation): string[] {
  const holders = new Set(lostCopies(history).flatMap(({ kind, host }) => (kind === 'member' ? host : [])))
  return table(
    ['member', 'host', 'state', 'version', 'lag', 'database', 'unused', 'quota'],
    etcd.members.map((member) => {
      const database = databases.find((each) => each.member === member.name)
      const onDisk = hosts.find(({ host }) => host === member.host)?.databaseBytes ?? -1
      return [
        member.name,
        member.host || member.peerHost || '?',
        etcd.split && member.reachable
          ? 'SPLIT'
          : holders.has(member.host)
            ? `${member.reachable ? '' : `${stateText(member)}, `}HAS THE LOST WRITES`
            : stateText({
                ...member,
                healthy: member.healthy && !closedHosts(running).includes(member.host),
              }),
        member.version || '?',
        member.lag === unknownLag ? '?' : String(member.lag),
        ...(database
          ? databaseCells(database)
          : [onDisk < 0 ? '?' : `${bytesText(onDisk)} on disk`, '?', '?']),
      ]
    }),
  )
}

function databaseCells(database: Observation['databases'][number]): string[] {
  const { sizeBytes, quotaBytes } = database
  const quota = quotaBytes > 0 ? `${percent(sizeBytes, quotaBytes)} of ${bytesText(quotaBytes)}` : '?'
  return [bytesText(sizeBytes), percent(reclaimableBytes(database), sizeBytes), quota]
}

function stateText({ isLeader, isLearner, healthy, reachable, serves, stray }: MemberView): string {
  if (stray) return 'OTHER CLUSTER'
  if (!reachable) return serves === 'no' ? 'DOWN' : 'UNKNOWN'
  const role = isLeader ? 'leader' : isLearner ? 'learner' : 'follower'
  return healthy ? role : `${role}, ${serves === 'unknown' ? 'UNKNOWN' : 'UNHEALTHY'}`
}

/** Formats the host table as lines of text. */
export function hostLines({ hosts, managed }: Observation): string[] {
  if (hosts.every(({ noLogin }) => noLogin))
    return ['Not available without SSH: free disk space, clocks and member certificates.']
  const head = ['host', 'member', 'SSH', 'etcd', 'installed', 'disk free', 'clock', 'certificates']
  const unreachable = hosts.filter(({ reachable }) => !reachable)
  return [
    ...table(
      head,
      hosts.map((host) => hostRow(managed ? { ...host, version: '-' } : host)),
    ),
    ...unreachable.map(({ host, why }) => `${host} over SSH: ${why}`),
  ]
}

function hostRow(host: ObservedHost): string[] {
  if (!host.reachable) return [host.host, partOf(host), host.noLogin ? '-' : 'NO', '?', '?', '?', '?', '?']
  const etcd = [serviceText(host), host.version || 'none']
  return [host.host, partOf(host), 'yes', ...etcd, diskText(host), clockText(host), certificateText(host)]
}

function diskText({ freeBytes, diskBytes, logFreeBytes, logDiskBytes }: ObservedHost): string {
  if (freeBytes < 0) return '?'
  const log = logFreeBytes < 0 ? '' : `, log ${bytesText(logFreeBytes)} of ${bytesText(logDiskBytes)}`
  return `${bytesText(freeBytes)} of ${bytesText(diskBytes)}${log}`
}

const partOf = ({ member, leftOut }: ObservedHost): string => member || (leftOut ? 'left out' : 'spare')

function serviceText({ member, service, fenced, fenceDamaged, masked }: ObservedHost): string {
  const expected = member === '' ? 'stopped' : 'running'
  const state = service === expected || service === 'unknown' ? service : service.toUpperCase()
  if (masked) return `${state}, masked`
  return fenced ? `${state}, fenced` : fenceDamaged ? `${state}, fence damaged` : state
}

function clockText({ clockOffsetMs, clockWithinMs }: ObservedHost): string {
  if (clockWithinMs < 0) return '?'
  if (Math.abs(clockOffsetMs) <= clockWithinMs) return `± ${clockWithinMs} ms`
  return `${clockOffsetMs > 0 ? '+' : '-'}${Math.abs(clockOffsetMs)} ms`
}

function certificateText({ member, certificates }: ObservedHost): string {
  if (member === '' && certificates.length === 0) return '-'
  const days = Math.min(...certificates.map((each) => each.days))
  return certificates.length === 0 ? 'none' : days < 0 ? 'EXPIRED' : countOf(days, 'day')
}

/** Formats the peer port connectivity table as lines of text. */
export function networkLines({ ways, managed }: Observation): string[] {
  if (managed) return [managedAccess(managed).lacks?.members ?? 'Not available for a managed cluster.']
  if (ways.length === 0) return ['Connectivity could not be checked from any host.']
  const targets = [...new Set(ways.map(({ to }) => to))]
  const sources = [...new Set(ways.map(({ from }) => from))]
  if (ways.every(({ state, dropsLarge }) => state === 'open' && !dropsLarge))
    return [`${sources.join(', ')}: each can reach the peer port on ${targets.join(', ')}.`]
  const cell = (from: string, to: string) => {
    const { state = 'unknown', dropsLarge } = ways.find((way) => way.from === from && way.to === to) ?? {}
    return dropsLarge ? 'SMALL ONLY' : marks[state]
  }
  const rows = sources.map((from) => [from, ...targets.map((to) => cell(from, to))])
  return table(['from \\ to', ...targets], rows)
}

const marks = { open: 'yes', closed: 'NO', unknown: '?' }

const table = (head: readonly string[], rows: readonly (readonly string[])[]): string[] =>
  alignedLines([head, ...rows])
