import { type RuleFinding, found, findingMessage } from '../../findings/explain.ts'
import type { Lost } from '../../findings/quorum.ts'
import { afterRepair, ifRepairFails, run, type RunProposal } from '../../findings/remedies.ts'
import { setAsideByRestore, setAsideMs } from '../observe/moves.ts'
import type { Observation, ObservedHost } from '../observe/observation.ts'
import { judgePeering, renewCertificates } from './peers.ts'
import { hasExpired, judgeEnded, renewal, troubleOf, whyUnknown } from './member-down.ts'
import { nextStartFindings } from './hosts.ts'
import { confirming } from './replacement.ts'
import {
  clusterOn,
  hasStartedEmpty,
  type HostStanding,
  isUnmounted,
  classifyHost,
  obstacleOf,
} from './standing.ts'
import { copyText, lostCopies } from '../../backup/history/copy.ts'
import { newerTexts, restoreOf } from './history.ts'
import { hasOwnWrites } from '../../backup/history/place.ts'

export interface OutageVerdict {
  readonly finding: RuleFinding
  /** `none`: something else must be fixed first, or there is not enough information. */
  readonly method: 'start' | 'restore' | 'none'
}

const none = (finding: RuleFinding): OutageVerdict => ({ finding, method: 'none' })

const names = (hosts: readonly ObservedHost[]): readonly string[] => hosts.map(({ host }) => host)

/** Returns the most common value other than "", or "" if there is none. `preferred` breaks ties. */
export function mostCommon(values: readonly string[], preferred = ''): string {
  const votes = (value: string): number =>
    values.filter((other) => other === value).length + (value === preferred ? 0.5 : 0)
  return values.filter(Boolean).toSorted((a, b) => votes(b) - votes(a))[0] ?? ''
}

/** Returns the most common cluster ID on the members' hosts; "" if none has data. */
export const clusterOfMembers = (hosts: readonly ObservedHost[]): string =>
  mostCommon(hosts.filter(({ member }) => member !== '').map(clusterOn))

/** Returns the member hosts in one of the given states, excluding hosts with data from a different cluster. */
export function hostsThat({ hosts }: Pick<Observation, 'hosts'>, ...standings: readonly HostStanding[]) {
  const members = hosts.filter(({ member }) => member !== '')
  const own = new Set(['', clusterOfMembers(hosts)])
  return members.filter((host) => own.has(clusterOn(host)) && standings.includes(classifyHost(host)))
}

/**
 * Diagnoses a cluster whose quorum is lost or unknown, for etcd-inspect, incidents and recoveries. It calls for a
 * restore only if too few members can have usable data.
 */
export function judgeOutage(seen: Observation): OutageVerdict {
  const { cluster, etcd, quorum: verdict } = seen
  const { quorum, voters } = etcd
  const lost: Lost = { cluster, quorum, voters, why: verdict.lost === 'yes' ? undefined : verdict.why }
  const members = seen.hosts.filter(({ member }) => member !== '')
  const able = hostsThat(seen, 'runs', 'startable', 'repair')
  if (etcd.split) return none(judgeSplit(seen))
  const outside = able.length >= quorum ? judgeCommonCause(seen, able, lost) : undefined
  if (outside) return none(outside)
  if (!verdict.recoverable) {
    const detail = members.flatMap((host) => troubleOf(seen, host) ?? []).join(' ')
    return none(found('quorum-unknown', { ...lost, detail }, ...renewal(...members)))
  }
  const aside = setAsideByRestore(seen.hosts).map(({ host }) => host)
  if (aside.length > 0)
    return {
      method: 'restore',
      finding: found('quorum-data-set-aside', { ...lost, hosts: aside }, restoreOf(seen)),
    }
  const unknown = hostsThat(seen, 'unknown')
  // A disk that cannot be read may have all the data, so it must be repaired first.
  const diskless = members.filter(isUnmounted)
  const isHidden = diskless.length > 0 || (unknown.length > 0 && able.length < quorum)
  const others = newerTexts(lostCopies(seen.history))
  if (seen.history && others.length > 0 && !isHidden) {
    const evidence = { ...lost, best: copyText(seen.history.served), others }
    return { method: 'restore', finding: found('quorum-history-differs', evidence, restoreOf(seen)) }
  }
  if (able.length >= quorum && others.length === 0) return judgeStart(seen, lost)
  const error = unknown.map(whyUnknown).join(' ')
  if (unknown.length > 0) return none(found('quorum-data-unknown', { ...lost, hosts: names(unknown), error }))
  const mount = diskless.map((host) => obstacleOf(host, 'other-data')?.text).join(' ')
  if (diskless.length > 0)
    return none(found('quorum-data-unknown', { ...lost, hosts: names(diskless), error: mount }))
  return { method: 'restore', finding: judgeLoss(seen, able, lost) }
}

export function judgeSplit(seen: Observation): RuleFinding {
  const { cluster, etcd, hosts, history } = seen
  const clusters = etcd.members
    .filter(({ reachable }) => reachable)
    .map(({ host, revision }) => {
      const [id] = hosts.filter((each) => each.host === host).map(clusterOn)
      return `${host} (cluster ${id || 'unknown'}, revision ${revision})`
    })
  const others = (history?.copies ?? [])
    .filter(
      (copy) => hasOwnWrites(copy) && etcd.members.some((one) => one.host === copy.host && !one.reachable),
    )
    .map(copyText)
  return found('cluster-split', { cluster, clusters, others }, restoreOf(seen))
}

/** Finds a common cause that disconnects so many members that the remaining members cannot form a quorum. */
function judgeCommonCause(
  seen: Observation,
  able: readonly ObservedHost[],
  lost: Lost,
): RuleFinding | undefined {
  const spare = able.length - lost.quorum
  const expired = able.filter(hasExpired)
  if (expired.length > spare)
    return found('quorum-certificates-expired', { ...lost, hosts: names(expired) }, renewCertificates)
  const moved = seen.readdressed.filter(({ host }) => names(able).includes(host))
  if (moved.length <= spare) return undefined
  const changes = moved.map(({ host, former, address }) => `${host} at ${former} instead of ${address}`)
  const addresses = moved.map(({ host, address }) => `${host}=${address}`).join(',')
  return found('quorum-addresses-changed', { ...lost, changes }, run('etcd-readdress', { addresses }))
}

/** Handles the case in which enough members still have their data, so no data loss is necessary. */
function judgeStart(seen: Observation, lost: Lost): OutageVerdict {
  const [running, stopped] = [hostsThat(seen, 'runs'), hostsThat(seen, 'startable')]
  const [broken] = hostsThat(seen, 'repair')
  const start = run('etcd-recover', confirming(seen.hosts))
  const repair = (host: ObservedHost, cause: RuleFinding, ...more: readonly RunProposal[]) => {
    const evidence = { ...lost, host: host.host, cause: cause.code, detail: findingMessage(cause) }
    return none(found('quorum-needs-repair', evidence, ...cause.remedies, ...more))
  }
  // Force a start, because the old error stays in etcd's log after a repair and would be diagnosed again.
  const forced = afterRepair(run('etcd-recover', { way: 'start', ...start.inputs }))
  if (broken && running.length + stopped.length < lost.quorum)
    return repair(broken, judgeEnded(seen, broken), forced)
  // If one configuration names a stale directory, others may too, and only this member's data can show that.
  const misled = hostsThat(seen, 'repair').find(({ configured }) => configured)
  if (misled) return repair(misled, judgeEnded(seen, misled), afterRepair(start))
  // A member that ran without its disk has another history, which would compete with that of the others.
  const diskless = hostsThat(seen, 'runs', 'repair').find(
    (host) => isUnmounted(host) && (host.memberId !== '' || host.data === 'there'),
  )
  if (diskless) {
    const whileRunning = nextStartFindings(diskless).find(({ evidence }) => evidence['kind'] === 'other-data')
    return repair(diskless, whileRunning ?? judgeEnded(seen, diskless), afterRepair(start))
  }
  if (stopped.length === 0) {
    const replaced = names(running.filter(({ logReplaced }) => logReplaced))
    if (running.length - replaced.length < lost.quorum && replaced.length > 0)
      return none(
        found(
          'quorum-logs-replaced',
          { ...lost, hosts: replaced },
          run('etcd-recover', { way: 'survivor', ...start.inputs }),
        ),
      )
    for (const host of running) {
      const cause = judgePeering(seen, host)
      if (cause) return repair(host, cause)
    }
    const detail = [...new Set(running.flatMap((host) => troubleOf(seen, host) ?? []))].join(' ')
    const evidence = { ...lost, hosts: names(running), detail }
    return none(found('quorum-members-disconnected', evidence, ...renewal(...running)))
  }
  // A restored WAL has term 1 until the first election (`saveWALAndSnap` in etcdutl/snapshot/v3_snapshot.go).
  const restored = stopped.filter(
    ({ walEnd, copies, database }) =>
      walEnd?.term === 1 && (copies.length > 0 || (database?.revision ?? 0) > 1),
  )
  const formerData = restored.flatMap(({ host, copies }) =>
    copies
      .toSorted((a, b) => (setAsideMs(a.path) ?? 0) - (setAsideMs(b.path) ?? 0))
      .slice(-1)
      .map(({ path }) => `${path} on ${host}`),
  )
  const finding =
    restored.length === 0
      ? found('quorum-members-stopped', { ...lost, hosts: names(stopped) }, start)
      : found('quorum-restore-unfinished', { ...lost, hosts: names(restored), formerData }, start)
  return { method: 'start', finding }
}

function judgeLoss(seen: Observation, able: readonly ObservedHost[], lost: Lost): RuleFinding {
  const restore = restoreOf(seen)
  const members = seen.hosts.filter(({ member }) => member !== '')
  const unreachable = names(hostsThat(seen, 'unreachable'))
  if (unreachable.length === members.length)
    return found('cluster-unreachable', { cluster: lost.cluster, unreachable }, ifRepairFails(restore))
  const failures = hostsThat(seen, 'damaged', 'failed').map(
    (one) => `On ${one.host}: ${(!hasStartedEmpty(one) && one.damage) || one.lastStart.text}`,
  )
  const evidence = {
    ...lost,
    usable: names(able),
    empty: names(hostsThat(seen, 'empty')),
    unreachable,
    expired: names(members.filter(hasExpired)),
    failures: failures.join(' '),
  }
  return found('quorum-data-lost', evidence, evidence.expired.length > 0 ? afterRepair(restore) : restore)
}
