import { bracketed } from '../../../../dsl/util/address.ts'
import type { MemberView } from '../../quorum/status/inspection.ts'
import { type RuleFinding, found } from '../../findings/explain.ts'
import type { Ended } from '../../findings/members.ts'
import { afterRepair, ifRepairFails, type Proposal, run } from '../../findings/remedies.ts'
import type { Observation, ObservedHost } from '../observe/observation.ts'
import { judgePeering, renewCertificates } from './peers.ts'
import { replacements, sparesOf } from './replacement.ts'
import { blockers, hasEnded, isFull, obstacleOf, classifyHost, reachOf } from './standing.ts'

/** Diagnoses an unresponsive voting member of a cluster that still has quorum. */
export function judgeUnresponsive(seen: Observation, view: MemberView, host: ObservedHost): RuleFinding {
  const on = { member: view.name, host: host.host }
  const { openFrom, closedFrom } = reachOf(seen.ways, host.host)
  const replace = replacements(seen, host)
  if (!host.reachable && openFrom.length > 0) return found('member-cut-off', { ...on, openFrom })
  if (!host.reachable) {
    const remedies = closedFrom.length > 0 ? replace : replace.map(ifRepairFails)
    return found('member-host-unreachable', { ...on, ssh: host.why, closedFrom }, ...remedies)
  }
  const log = host.lastStart.line === '' ? undefined : host.lastStart.text
  const id = host.memberId
  if (id !== '' && id !== view.id)
    return found(
      'member-data-foreign',
      { ...on, id, expected: view.id, detail: log, byHand: replace.length === 0 },
      ...replace,
    )
  if (hasEnded(host)) return judgeEnded(seen, host)
  if (obstacleOf(host, 'log-deleted')) return judgeDeletedLog(seen, host)
  const fault = seen.running.find((each) => each.host === host.host)?.cause
  if (fault) return found('member-process-fault', { ...on, fault })
  const apart = judgePeering(seen, host)
  if (apart) return apart
  const detail = [log, troubleOf(seen, host)].join(' ').trim() || undefined
  const silent = { ...on, service: host.service, detail }
  if (view.serves === 'unknown' && openFrom.length > 0)
    return found('member-serving-unknown', { ...silent, why: view.why, openFrom }, ...renewal(host))
  return found('member-hangs', silent, ...replace.map(ifRepairFails))
}

export function judgeDeletedLog(seen: Observation, host: ObservedHost): RuleFinding {
  const needsSpare = seen.etcd.voters < 3 && sparesOf(seen.hosts).length === 0
  return found(
    'member-wal-deleted',
    { member: host.member, host: host.host, needsSpare },
    ...replacements(seen, host),
  )
}

/** Returns the known problems of a running etcd or, if there are none, the warnings in its log. */
export function troubleOf({ running }: Observation, host: ObservedHost): string | undefined {
  const { cause, warnings } = running.find((each) => each.host === host.host) ?? {}
  const certificates = host.obstacles.filter(({ kind }) => kind === 'certificate').map(({ text }) => text)
  return [cause, ...certificates].join(' ').trim() || warnings || undefined
}

export const renewal = (...hosts: readonly ObservedHost[]): readonly Proposal[] =>
  hosts.some((host) => obstacleOf(host, 'certificate')?.breaks) ? [renewCertificates] : []

/** Diagnoses a member whose etcd has exited. Without quorum, only remedies on the member's host apply. */
export function judgeEnded(seen: Observation, host: ObservedHost): RuleFinding {
  const { member, service, lastStart, fencedBy } = host
  const fenced = host.fenced || host.fenceDamaged
  const ended: Ended = { member, host: host.host, service, exit: lastStart.cause, log: lastStart.text }
  const standing = classifyHost(host)
  const replace = replacements(seen, host)
  const stale = obstacleOf(host, 'stale-data')
  if (standing === 'empty') return found('member-data-missing', ended, ...replace)
  if (standing === 'damaged' || standing === 'failed') return found('member-data-damaged', ended, ...replace)
  if (standing === 'unknown') return found('member-unexamined', { ...ended, error: whyUnknown(host) })
  if (stale) return found('member-data-stale', { ...ended, newer: stale.text }, ...replace)
  const hasQuorum = seen.quorum.lost === 'no'
  const start = hasQuorum
    ? [run('etcd-start-members', { members: member, ...(fenced && { liftFence: 'true' }) })]
    : []
  const later = start.map(afterRepair)
  if (standing === 'repair') return judgeRepair(seen, host, ended, later)
  const twin = hasQuorum && host.memberId !== '' ? twinOf(seen, host) : undefined
  if (twin) {
    const obstacles = `${twin.host} has a copy of its data. Stop etcd there, and move that data directory aside.`
    return found('member-start-blocked', { ...ended, obstacles }, ...later)
  }
  // service.start refuses while an unreachable host might hold a copy of the member's data.
  const unreachable = seen.hosts
    .filter(
      (each) => hasQuorum && !each.reachable && !each.leftOut && !seen.etcd.byName[each.member]?.reachable,
    )
    .map((each) => each.host)
  if (unreachable.length > 0) return found('member-copy-unknown', { ...ended, unreachable }, ...later)
  // A start times out without quorum. If it keeps timing out with quorum, so would the next one.
  if (hasQuorum && lastStart.cause === 'startTimeout' && service === 'restarting')
    return found('member-start-fails', ended, ...later)
  if (host.fenced && fencedBy === '')
    return found('member-fenced', { ...ended, masked: host.masked }, ...later)
  return found('member-stopped', { ...ended, fencedBy }, ...start)
}

/** Returns another host on which the member's data is running or could be started, unless the member has moved there. */
const twinOf = ({ hosts, etcd }: Observation, own: ObservedHost): ObservedHost | undefined =>
  hosts.find(
    ({ host, member, service, memberId, clusterId }) =>
      ![own.host, etcd.byName[own.member]?.peerHost].includes(host) &&
      (member !== '' || service === 'running') &&
      memberId === own.memberId &&
      clusterId === own.clusterId,
  )

export const hasExpired = ({ certificates }: ObservedHost): boolean =>
  certificates.some(({ days }) => days < 0)

export const whyUnknown = ({ dataError, unknown }: ObservedHost): string => dataError || unknown.join(' ')

function judgeRepair(
  seen: Observation,
  host: ObservedHost,
  ended: Ended,
  start: readonly Proposal[],
): RuleFinding {
  const { lastStart, version: installed, newAddress } = host
  if (isFull(host)) return found('member-disk-full', { ...ended, freeBytes: host.freeBytes })
  if (newAddress) {
    const moved = { ...ended, ...newAddress }
    if (seen.quorum.lost !== 'no') {
      const addresses = `${host.host}=${newAddress.address}`
      return found('member-address-changed', moved, run('etcd-readdress', { addresses }))
    }
    // etcd-readdress requires either that all members are healthy or that quorum is lost.
    const { id = '', peerUrls = [] } = seen.etcd.byName[host.member] ?? {}
    const urls = peerUrls.map((url) => url.replace(inUrl(newAddress.former), inUrl(newAddress.address)))
    // A peer URL that uses a hostname needs no change.
    const update =
      urls.join() === peerUrls.join() ? undefined : `etcdctl member update ${id} --peer-urls=${urls.join()}`
    return found('member-address-changed', { ...moved, update }, ...start)
  }
  const all = blockers(host)
  const curable = all.find(({ script }) => script !== '')
  if (curable)
    return found('member-start-blocked', { ...ended, obstacles: curable.text }, { script: curable.script })
  if (all.length > 0) {
    const obstacles = all.map(({ text }) => text).join(' ')
    const remedies = hasExpired(host) ? renewal(host) : start
    return found('member-start-blocked', { ...ended, obstacles }, ...remedies)
  }
  if (lastStart.cause === 'v2Content') return found('member-v2-data', ended, ...start)
  const expected = seen.etcd.newestVersion
  if (lastStart.cause === 'wrongVersion' && installed !== '' && ![installed, ''].includes(expected))
    return found('member-wrong-version', { ...ended, installed, expected }, ...start)
  return found('member-start-fails', ended, ...start)
}

const inUrl = (address: string): string => `//${bracketed(address)}:`
