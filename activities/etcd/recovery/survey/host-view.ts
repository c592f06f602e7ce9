import type { ObservedHost } from '../../diagnosis/observe/observation.ts'
import type { HostView } from './survey-view.ts'
import { blockers, clusterOn, classifyHost } from '../../diagnosis/rules/standing.ts'

/** Converts an observed host to the form that `recover.survey` reports. */
export function hostViewOf(seen: ObservedHost): HostView {
  const { host, member, reachable, service, data, owner, path, status, lastStart, leaderLostAt } = seen
  const standing = classifyHost(seen)
  const fails = standing === 'damaged' || standing === 'failed' || standing === 'repair'
  const said = status && {
    revision: status.revision,
    term: status.raftTerm,
    index: status.raftIndex,
    commit: status.raftIndex,
  }
  // After a clean shutdown etcd has flushed its entire database, even if it now fails to start.
  const wasStopped = lastStart.cause === 'stopped' && data === 'there' && !status
  const obstacles = standing === 'repair' ? blockers(seen).map(({ text }) => text) : []
  return {
    host,
    member,
    reachable,
    service,
    data,
    owner,
    path,
    leaderLostAt,
    ...(seen.fenced && service !== 'running' && { fenced: true }),
    ...(seen.unconfigured && { unconfigured: true }),
    why: whyUnread(seen),
    answers: status !== undefined,
    open: seen.open === 'yes',
    readable: seen.database !== undefined,
    memberId: status?.memberId ?? seen.memberId,
    clusterId: clusterOn(seen),
    ...nothingRead,
    ...said,
    ...seen.walEnd,
    ...seen.database,
    etcdVersion: seen.version,
    aside: seen.copies.map((copy) => copy.path),
    lastEnd: wasStopped && standing !== 'damaged' ? 'stopped' : fails ? standing : 'unknown',
    failure: fails ? [seen.damage || lastStart.text, ...obstacles].join(' ') : '',
    certificatesEnded: seen.certificates.filter(({ days }) => days < 0).map((each) => each.path),
  }
}

const nothingRead = { term: 0, index: 0, commit: 0, revision: 0, totalKey: 0, hash: '', dbSizeBytes: 0 }

function whyUnread(seen: ObservedHost): string {
  const { host, path, reachable, why, data, status, open, dataError, damage } = seen
  if (!reachable) return `${host} is unreachable: ${why}`
  if (data === 'there' && status) return `etcd is running on ${host}.`
  if (data === 'there' && open === 'yes')
    return `etcd is using ${path} on ${host}. Its database can only be read once etcd has stopped.`
  return dataError || damage
}
