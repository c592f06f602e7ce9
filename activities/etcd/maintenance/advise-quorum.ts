import { hasFailed } from '../managers/exit-cause.ts'
import { expiredCertificates } from '../restore/survey-judge.ts'
import {
  adviceOnRepair,
  howItEnded,
  isDataBad,
  looksElsewhere,
  needsPerson,
  whatRunsWrong,
} from './advise-down.ts'
import { directoryHint } from './advise-hosts.ts'
import { setAsideByRestore } from './interrupted.ts'
import type { Advice, SurveyedHost, Surveyed } from './survey-view.ts'

const named = (some: readonly SurveyedHost[]): string => some.map(({ host }) => host).join(', ')

/** Returns the advice on a cluster whose quorum is lost or unknown: the next step, then why each member is down. */
export function adviceOnQuorum(seen: Surveyed): readonly Advice[] {
  const own = seen.hosts.filter(({ member }) => member !== '')
  const first = nextStep(seen, own)
  const ended = own.filter((host) => hasEnded(host) && !first.text.includes(howItEnded(host)))
  return [
    first,
    ...ended.map((host) => adviceOnRepair(host) ?? { host: host.host, text: howItEnded(host) }),
    ...seen.running
      .map(({ host, cause, warnings }) => ({ host, text: cause || warnings }))
      .filter(({ text }) => !first.text.includes(text)),
  ]
}

/** Only a person can know which of several clusters has the writes that matter. */
export function adviceOnSplit({ cluster, etcd, hosts }: Surveyed): readonly Advice[] {
  const each = etcd.members
    .filter(({ reachable }) => reachable)
    .map(({ host, revision }) => {
      const id = hosts.find((seen) => seen.host === host)?.clusterId || 'unknown'
      return `${host} (cluster ${id}, revision ${revision})`
    })
  const text = `The members of ${cluster} have split into separate clusters, as after a restore or a start of each on its own: ${each.join(', ')}. Writes to one are not in the others, and cannot be merged. Decide whose data to keep, and save what you need of the others with etcdctl. Then stop etcd on the hosts of the others, and inspect again.`
  return [{ text }]
}

const hasEnded = ({ service }: SurveyedHost): boolean => service === 'stopped' || service === 'restarting'

function nextStep(seen: Surveyed, own: readonly SurveyedHost[]): Advice {
  const { cluster, etcd, quorum } = seen
  const lost =
    quorum.lost === 'yes'
      ? `The quorum of ${cluster} is lost (${etcd.quorum} of ${etcd.voters} voters are needed): no member has a leader.`
      : `It is unknown whether ${cluster} has a quorum. ${quorum.why}`
  if (![...own, ...etcd.members].some(({ reachable }) => reachable))
    return {
      runbook: 'etcd-recover',
      text: `Neither a member of ${cluster} nor any of their hosts answers. Check the network and the SSH settings of the worker first. If the hosts are really lost, etcd-recover shows what is left and what each way to recover would lose.`,
      ...(seen.hosts.some(({ reachable }) => reachable) && recovery(seen, 'restore')),
      afterRepair: true,
    }
  const expired = own.filter(({ certificates }) => certificates.some(({ days }) => days < 0))
  if (expired.length > own.length - etcd.quorum)
    return {
      runbook: 'etcd-renew-certificates',
      inputs: { certificates: 'DIRECTORY' },
      afterRepair: true,
      text: `${lost} ${expiredCertificates(expired)} ${directoryHint}`,
    }
  if (seen.readdressed.length > own.length - etcd.quorum) {
    const calls = seen.readdressed.map(
      ({ host, former, address }) => `${host} at ${former} instead of ${address}`,
    )
    return {
      runbook: 'etcd-readdress',
      inputs: { addresses: seen.readdressed.map(({ host, address }) => `${host}=${address}`).join(',') },
      text: `${lost} The hosts have new addresses, and the members still call ${calls.join(', ')}. Nothing is lost: etcd-readdress changes the membership.`,
    }
  }
  if (!quorum.recoverable)
    return { text: [lost, ...own.map(({ host }) => whatRunsWrong(seen, host, ''))].filter(Boolean).join(' ') }
  const aside = setAsideByRestore(seen.hosts)
  if (aside.length > 0)
    return {
      runbook: 'etcd-put-back-data',
      inputs: {},
      text: `${lost} A restore was interrupted after it had set the data of ${aside.map(({ host }) => host).join(', ')} aside. Let it end if it is open (quorate runs). Otherwise put the data back with etcd-put-back-data, so that a recovery can use it.`,
    }
  const able = own.filter(
    (host) => host.data === 'there' && host.memberId !== '' && !(hasEnded(host) && isDataBad(host)),
  )
  if (able.length >= etcd.quorum) return adviceOnStart(seen, able, lost)
  const hidden = own.filter((host) => hasEnded(host) && looksElsewhere(host))
  const [repair] = hidden.flatMap((host) => adviceOnRepair(host) ?? [])
  if (repair && able.length + hidden.length >= etcd.quorum)
    return { ...repair, text: `${lost} Nothing may have to be lost. ${repair.text}` }
  const { runbook, inputs } = recovery(seen, 'restore')
  const empty = own.filter(({ data }) => data === 'none')
  const gone = empty.length === 0 ? '' : ` There is no data on ${named(empty)}.`
  const silent = inputs['acknowledgeUnreachable']
  const confirms = silent
    ? ` Bring ${silent} back if you can: the command confirms that etcd stays off there.`
    : ''
  return {
    runbook,
    inputs,
    text: `${lost}${gone} ${runbook} shows what is left and what each way to recover would lose, and asks before it changes anything.${confirms}`,
  }
}

/** Enough members have their data, so nothing has to be lost. */
function adviceOnStart(seen: Surveyed, able: readonly SurveyedHost[], lost: string): Advice {
  const { quorum } = seen.etcd
  const running = able.filter(({ service }) => service === 'running')
  const ended = able.filter(hasEnded)
  const { runbook, inputs } = recovery(seen, 'start')
  // A repair does not change the log, and etcd-recover recommends no start that has failed.
  const isRepaired = ended.some(({ lastStart }) => hasFailed(lastStart))
  const start = { runbook, inputs: { ...(isRepaired && { way: 'start' }), ...inputs } }
  const [repair] = ended.flatMap((host) => adviceOnRepair(host) ?? [])
  if (repair) return { ...repair, text: `${lost} Nothing has to be lost. ${repair.text}` }
  const broken = ended.find(needsPerson)
  if (broken)
    return {
      ...start,
      host: broken.host,
      afterRepair: true,
      text: `${lost} Nothing has to be lost. ${howItEnded(broken)} Correct that, then start the members with etcd-recover.`,
    }
  const found =
    seen.running
      .map(({ cause }) => cause)
      .join(' ')
      .trim() || seen.running.find(({ warnings }) => warnings !== '')?.warnings
  if (running.length >= quorum || ended.length === 0)
    return {
      runbook,
      text: `${lost} etcd runs on ${named(running)}, which would be enough. Nothing is lost yet: check first whether they reach each other (see the network), and read their logs.${found ? ` ${found}` : ''} Use etcd-recover only if you cannot repair that.`,
    }
  const plane = seen.controlPlane.planes.length > 0 ? ' If they do not start, use kubernetes-restore.' : ''
  const restored = ended.filter(({ copies, clusterId }) =>
    copies.some((copy) => copy.clusterId !== '' && copy.clusterId !== clusterId),
  )
  const loss =
    restored.length === 0
      ? ', and nothing is lost.'
      : `. Data of another cluster ID lies beside it on ${named(restored)}. If a restore was interrupted, one of them lacks the later writes: read what etcd-recover asks.`
  return {
    ...start,
    text: `${lost} etcd does not run on ${named(ended)}, where its data is in place: etcd-recover starts it there${loss}${plane}`,
  }
}

/** A control plane has to stop during a restore. It finds members that are only started again by itself. */
function recovery({ hosts, controlPlane }: Surveyed, way: 'start' | 'restore') {
  const silent = hosts.filter(({ reachable, leftOut }) => !reachable && !leftOut).map(({ host }) => host)
  const inputs: Record<string, string> =
    silent.length === 0 ? {} : { acknowledgeUnreachable: silent.join(',') }
  const isPlane = way === 'restore' && controlPlane.planes.length > 0
  return { runbook: isPlane ? 'kubernetes-restore' : 'etcd-recover', inputs }
}

/** Returns advice on a control plane that a restore has stopped and not started again. */
export function adviceOnControlPlane(seen: Surveyed): readonly Advice[] {
  const { stopped } = seen.controlPlane
  const text = `A run has stopped the control plane on ${stopped.join(', ')}. Let it end if it is open (quorate runs). Otherwise kubernetes-restore starts the control plane again, and leaves etcd as it is.`
  return stopped.length === 0 ? [] : [{ ...recovery(seen, 'restore'), text }]
}
