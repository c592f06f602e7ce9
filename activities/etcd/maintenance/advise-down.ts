import type { MemberView } from '../inspect/inspection.ts'
import { hasFailed } from '../managers/exit-cause.ts'
import { isFull } from './advise-hosts.ts'
import { replacement } from './replacement.ts'
import type { Advice, SurveyedHost, Surveyed } from './survey-view.ts'

/** Returns the advice on a voter that does not answer, while the quorum lives. */
export function adviceOnSilent(seen: Surveyed, member: MemberView): Advice {
  const { name, host: on, why, serves } = member
  const host = seen.hosts.find((each) => each.host === on)
  const reachers = seen.ways.filter((way) => way.to === on && way.from !== on && way.state === 'open')
  const byWhom = `${reachers.map(({ from }) => from).join(', ')} ${reachers.length > 1 ? 'reach' : 'reaches'} its peer port`
  if (host?.reachable !== true && reachers.length > 0)
    return {
      host: on,
      text: `Neither ${name} nor ${on} answers the worker, but ${byWhom}: the worker may have no connection to it, or the host hangs. Check the network between them and the console of ${on} before you replace anything.`,
    }
  if (host?.reachable !== true)
    return replacement(
      seen,
      name,
      `${name} does not answer, and ${on} does not answer over SSH. Bring the host back. If it is gone for good, and you are sure that it stays dead,`,
    )
  if (host.service === 'stopped' || host.service === 'restarting') return adviceOnEnded(seen, member, host)
  const said = host.lastStart.line === '' ? '' : ` ${host.lastStart.text}`
  if (host.clusterId !== '' && host.memberId !== member.id)
    return replacement(
      seen,
      name,
      `${name} does not answer, and ${on} has the data of another member.${said} So`,
    )
  const { cause = '', warnings = '' } = seen.running.find((each) => each.host === on) ?? {}
  if (cause !== '') return { host: on, text: `${name} does not answer. ${cause}` }
  const state =
    host.service === 'running' ? `although etcd runs on ${on}` : `and the state of etcd on ${on} is unknown`
  if (serves === 'unknown' && reachers.length > 0)
    return {
      host: on,
      text: `It is unknown whether ${name} serves, ${state} and ${byWhom}. ${why}.${said} ${whatRunsWrong(seen, on, 'Check that first.')}`,
    }
  const lead = `${name} does not answer, ${state}: it may hang, still be starting, or have no connection (see the network).${said}${warnings && ` ${warnings}`} If you cannot bring it back,`
  return { ...replacement(seen, name, lead), afterRepair: true }
}

/** Returns what is known to be wrong with an etcd that runs. If nothing is, returns its warnings and `otherwise`. */
export function whatRunsWrong({ running, hosts }: Surveyed, host: string, otherwise: string): string {
  const { cause = '', warnings = '' } = running.find((each) => each.host === host) ?? {}
  const obstacles = hosts.find((each) => each.host === host)?.obstacles ?? []
  const certificates = obstacles.filter(({ kind }) => kind === 'certificate').map(({ text }) => text)
  return [cause, ...certificates].join(' ').trim() || `${warnings} ${otherwise}`.trim()
}

/** Says how etcd ended on a host, as sentences. */
export function howItEnded({ host, member, service, lastStart }: SurveyedHost): string {
  const state = service === 'restarting' ? `etcd on ${host} keeps crashing` : `etcd is stopped on ${host}`
  return `${member} is down: ${state}. ${lastStart.text}`
}

/** Returns true if etcd never starts from the data on a host again, as far as its log shows. */
export function isDataBad({ lastStart: { remedy, cause, repeated } }: SurveyedHost): boolean {
  return remedy === 'replace' || (cause === 'panic' && repeated)
}

/** Returns true if the member's data may be sound, and only not where etcd looks for it. */
export const looksElsewhere = ({ obstacles }: SurveyedHost): boolean =>
  obstacles.some(({ kind, breaks }) => kind === 'other-data' && breaks)

/** Returns the advice on what has to be repaired on a host before etcd can start there, if the host shows it now. */
export function adviceOnRepair(host: SurveyedHost): Advice | undefined {
  const obstacles = host.obstacles.filter(({ breaks }) => breaks)
  const first = obstacles.find(({ script }) => script !== '')
  const text = `${howItEnded(host)} ${(first ? [first] : obstacles).map((each) => each.text).join(' ')}`
  if (obstacles.length === 0) return undefined
  return { host: host.host, text, ...(first && { script: first.script }) }
}

/**
 * Returns true if the log shows a cause that another start would meet again, and that no look at the host can find. The
 * other causes are obstacles as long as they are there.
 */
export function needsPerson({ lastStart, service, obstacles }: SurveyedHost): boolean {
  const { cause, remedy, repeated, line } = lastStart
  if (
    obstacles.some(({ breaks }) => breaks) ||
    ['addressInUse', 'addressMissing', 'readOnly', 'noSpace'].includes(cause)
  )
    return false
  if (cause === 'permissionDenied') return /\.(?:crt|key|pem|log)\b/.test(line)
  return (
    remedy === 'repair' ||
    (hasFailed(lastStart) && repeated) ||
    (service === 'restarting' && remedy !== 'start')
  )
}

function adviceOnEnded(seen: Surveyed, { name, id }: MemberView, host: SurveyedHost): Advice {
  const ended = howItEnded(host)
  if (isFull(host)) return { host: host.host, text: `${ended} Its disk is full.` }
  if (!looksElsewhere(host) && isDataBad(host))
    return replacement(seen, name, `${ended} Another start does not help:`)
  if (!looksElsewhere(host) && host.data === 'none')
    return replacement(seen, name, `${ended} ${host.host} has no data. So`)
  if (host.memberId !== '' && host.memberId !== id)
    return replacement(seen, name, `${ended} Its data belongs to another member, so do not start it:`)
  const stale = host.obstacles.find(({ kind }) => kind === 'stale-data')
  if (stale) return replacement(seen, name, `${ended} ${stale.text} So`)
  const repair = adviceOnRepair(host)
  if (repair) return repair
  if (host.data === 'there' && host.memberId === '')
    return replacement(seen, name, `${ended} Its write-ahead log cannot be read, so it cannot be started:`)
  return adviceOnStart(seen, host)
}

function adviceOnStart({ hosts, etcd }: Surveyed, host: SurveyedHost): Advice {
  const { member, fenced, fencedBy } = host
  const start = {
    runbook: 'etcd-start-members',
    inputs: { members: member, ...(fenced && { liftFence: 'true' }) },
    host: host.host,
  }
  const after = (text: string): Advice => ({
    ...start,
    afterRepair: true,
    text: `${howItEnded(host)} ${text}, then start it with etcd-start-members.`,
  })
  // service.start refuses while a host may hide a copy of the member's data.
  const silent = hosts.filter(
    (each) => !each.reachable && !each.leftOut && !etcd.byName[each.member]?.reachable,
  )
  if (host.lastStart.cause === 'wrongVersion' && host.version !== etcd.newestVersion)
    return after(`Install ${etcd.newestVersion} there instead of ${host.version}`)
  if (needsPerson(host)) return after('Correct that')
  if (silent.length > 0)
    return after(
      `${silent.map((each) => each.host).join(', ')} may have a copy of its data, and cannot be asked. Bring that host back or take it out of the inventory`,
    )
  if (fenced && fencedBy === '') return after('A person has fenced it. Find out why')
  const fence = fenced
    ? ` The run ${fencedBy} has fenced it: let that run end if it is open (quorate runs).`
    : ''
  return { ...start, text: `${howItEnded(host)}${fence} Start it with etcd-start-members.` }
}
