import { sentences } from '../../../engine/action/finding.ts'
import { type Copy, describeCopy, isInPlace, placeOf } from '../survey/copy.ts'
import type { HostView } from '../survey/survey-view.ts'
import { type RecoveryDecision, isRestoring, wayOf } from './decision.ts'
import { bestOfEach } from './histories.ts'
import { assessLoss } from './loss.ts'
import { describeLoss } from './question.ts'

/** Describes the hosts and the copies that were not chosen, one per line. */
export function evidenceText(decision: RecoveryDecision): string {
  const { survey, request, source, because } = decision
  const { hosts, copies, unlisted, unknown } = survey
  if (request.point || decision.situation === 'serving') return ''
  const chosen = isRestoring(decision) ? placeOf(decision.source) : ''
  const unused = copies.filter((one) => !isInPlace(one) && placeOf(one) !== chosen && one.standing in reasons)
  return [
    ...hosts.map((host) =>
      hostLine(
        host,
        copies.find((one) => placeOf(one) === host.host),
      ),
    ),
    ...(['survivor', 'snapshot'] as const).flatMap((way) =>
      [way, 'start'].includes(wayOf(source)) ? [] : alternative(decision, way),
    ),
    ...unused.map((one) => `Not proposed: ${describeCopy(one)}, ${reasons[one.standing]}.`),
    ...(unused.length > 0
      ? ['To use one of those, name it in the inputs host and directory, or snapshotHost and snapshotPath.']
      : []),
    ...(unlisted.length === 0
      ? unknown
      : [
          `Could not check the backups on ${unlisted.join(', ')}. There may be a newer backup there or in your recovery kit. Compare the timestamps, and pass a newer backup as snapshotHost and snapshotPath.`,
        ]),
    `Chosen: ${wayOf(source)}. ${because}`,
  ].join('\n')
}

const reasons: Readonly<Partial<Record<Copy['standing'], string>>> = {
  'given-up': 'which a restore or etcd-accept-loss gave up',
  foreign: 'which may belong to another cluster',
  unused: 'which the cluster has gone on without',
}

function alternative(decision: RecoveryDecision, way: 'survivor' | 'snapshot'): readonly string[] {
  const { copies } = decision.survey
  const wanted = copies.filter((one) => one.standing === 'candidate' && wayOf(one) === way)
  if (wanted.length === 0)
    return decision.situation === 'down' ? [`Recovery from a ${way} is not possible.`] : []
  return bestOfEach(wanted, copies).map((source) => {
    const other = { ...decision, source }
    const lost = describeLoss({ ...other, ...assessLoss(other) }) || 'no acknowledged writes.'
    return `Recovery from a ${way} (${placeOf(source)}${source.revision ? `, revision ${source.revision}` : ''}) loses: ${lost}`
  })
}

function hostLine(view: HostView, copy: Copy | undefined): string {
  const { host, member, reachable, service, data, why, lastEnd, failure } = view
  const log = copy?.kind === 'survivor' && copy.log
  const facts = [
    // The run may have stopped it since.
    reachable ? `etcd ${service === 'running' ? 'was running' : service}` : 'unreachable',
    data === 'none' && 'no data',
    lastEnd === 'damaged' && 'damaged data',
    log && `log ends at index ${log.index} of term ${log.term}`,
    copy?.revision && `revision ${copy.revision}`,
    reachable ? why.replace(/\.$/, '') : 'no response over SSH',
  ]
  return sentences(
    `${host} (${member || 'spare'}): ${facts.filter(Boolean).join(', ')}.`,
    failure !== why && failure,
  )
}
