import { RefusedError } from '../../../common/failure.ts'
import { sentences } from '../../../engine/action/finding.ts'
import { quorumOf } from '../../quorum/status/serving.ts'
import { backupCopy, type Copy, nameCopy, describeCopy, isInPlace } from '../survey/copy.ts'
import { atPoint } from '../survey/find-backups.ts'
import type { RecoverySurvey } from '../survey/survey-view.ts'
import {
  commandForCopy,
  type RecoveryDecision,
  isNamed,
  recoverCommand,
  type RecoveryRequest,
  type ChosenSource,
} from './decision.ts'
import { bestOfEach, includes } from './histories.ts'
import { assessLoss } from './loss.ts'

/** Decides how to recover: the least that works. Throws `RefusedError` if nothing does, or if a person must choose. */
export function decideRecovery(survey: RecoverySurvey, request: RecoveryRequest): RecoveryDecision {
  const situation = situationOf(survey, request)
  const { source, because } =
    situation === 'serving'
      ? { source: starting([]), because: 'An earlier run has left the control plane stopped.' }
      : chooseSource({ survey, request, situation })
  if (request.accepts === 'kubernetes' && situation === 'down' && source.kind === 'start')
    throw refusal(
      `Nothing has to be lost: ${because} Start the members with ${recoverCommand(request, {})}. To restore anyway, set the "way" input.`,
    )
  const unmounted = survey.hosts.flatMap((one) => (one.unmounted && one.member !== '' ? one.host : []))
  if (source.kind !== 'start' && unmounted.length > 0)
    throw refusal(
      `The data disk is not mounted on ${unmounted.join(', ')}, and may have the newest data. Stop etcd there and mount the disk. If the disk is gone, remove it from /etc/fstab or disable its mount unit.`,
    )
  const uncertified = survey.hosts.flatMap((one) => one.uncertified ?? [])
  if (source.kind !== 'start' && uncertified.length > 0 && survey.voters > 1)
    throw refusal(
      `The restored members could not be reached: ${uncertified.join('; ')}. Replace the certificates with etcd-renew-certificates.`,
    )
  if (situation === 'down' && source.kind === 'backup' && request.way === 'recommended' && !isNamed(request))
    requireRead(survey)
  const chosen = { request, survey, situation, source, because }
  return { ...chosen, ...assessLoss(chosen), stopsFirst: isRead(source) }
}

/** True for the sources that are read from a member's files. */
const isRead = ({ kind }: ChosenSource): boolean => kind === 'survivor' || kind === 'database'

export const refusal = (why: string) => new RefusedError(why, { code: 'restore-impossible' })

const starting = (hosts: readonly string[], putBack: RecoverySurvey['setAside'] = []): ChosenSource => ({
  kind: 'start',
  hosts: [...hosts],
  putBack,
})

function situationOf(survey: RecoverySurvey, request: RecoveryRequest): RecoveryDecision['situation'] {
  const { cluster, accepts, host, directory, snapshotHost, snapshotPath, way } = request
  const { lost, verdict, why, diagnosis, controlPlane } = survey
  if ((snapshotHost === '') !== (snapshotPath === ''))
    throw refusal('Set both snapshotHost and snapshotPath, or neither.')
  if (host !== '' && (snapshotPath !== '' || way === 'snapshot'))
    throw refusal('Set either host or a snapshot, not both.')
  if (host === '' && directory !== '') throw refusal('Set host to the host of that directory.')
  if (!lost && verdict !== 'no') throw refusal(`Cannot determine whether ${cluster} has lost quorum: ${why}`)
  if (accepts === 'serving' && lost)
    throw refusal(`${cluster} is not known to be serving. ${why} Run etcd-inspect.`)
  const isResumed = !lost && controlPlane.stopped.length > 0
  if (accepts === 'kubernetes' && (lost || isResumed)) requireControlPlane(survey, cluster)
  if (lost) return 'down'
  if (request.point) return 'rollback'
  const isWrong = diagnosis.method === 'restore' && way !== 'start'
  const mayReplace = accepts === 'serving' || (accepts === 'any' && (isWrong || host + snapshotPath !== ''))
  if (mayReplace) return requireStoppable(survey, request)
  if (isResumed && accepts !== 'down') return 'serving'
  const advice = isWrong ? `Use ${recoverCommand(request, {})}.` : ''
  throw refusal(sentences(`${cluster} has not lost its quorum: ${why}`, diagnosis.text, advice))
}

/** A backup is not proposed while a majority runs with data about which nothing is known. */
function requireRead({ hosts, voters }: RecoverySurvey): void {
  const unread = hosts.filter(
    ({ service, answers, data }) => service === 'running' && !answers && data !== 'none',
  )
  if (unread.length >= quorumOf(voters))
    throw refusal(
      `etcd is running on ${unread.map(({ host }) => host).join(', ')} but is not reporting its status, so the data there may be the newest. Stop etcd there and run etcd-recover again.`,
    )
}

function requireControlPlane({ controlPlane: { planes, obstacles } }: RecoverySurvey, cluster: string): void {
  if (obstacles.length > 0) throw refusal(`${obstacles.join(' ')} Nothing was changed.`)
  if (planes.length === 0)
    throw refusal(
      `No host of ${cluster} runs the control plane as static pods. If the API servers are on other hosts, list those hosts under after.kubeApiserver in the inventory. If they are not managed by a kubelet, stop them, run etcd-recover and start them again.`,
    )
}

function requireStoppable({ hosts }: RecoverySurvey, { cluster }: RecoveryRequest): 'replace' {
  const [unmounted, hidden] = [
    hosts.filter((one) => one.unmounted),
    hosts.filter((one) => one.answers && !one.reachable),
  ].map((some) => some.map(({ host }) => host).join(', '))
  if (unmounted)
    throw refusal(
      `The data disk is not mounted on ${unmounted}, and may have the newest data. Stop the cluster with \`quorate run etcd-force-stop -c ${cluster}\`, mount the disk and run etcd-inspect.`,
    )
  if (hidden)
    throw refusal(
      `etcd is running on ${hidden}, but SSH cannot reach it. Stop it there, or make the host reachable.`,
    )
  return 'replace'
}

type Question = Pick<RecoveryDecision, 'survey' | 'request' | 'situation'>
type Choice = Pick<RecoveryDecision, 'source' | 'because'>

export function chooseSource(question: Question): Choice {
  const { survey, request, situation } = question
  const { way, host, point, cluster } = request
  const named = 'You have chosen it.'
  if (way === 'start' && !survey.named) return { source: forcedStart(survey), because: named }
  if (survey.hosts.every(({ reachable }) => !reachable))
    throw refusal(`All hosts of ${cluster} are unreachable.`)
  if (point) {
    const { path, ownership } = point
    const backup = {
      kind: 'backup',
      host: point.host,
      path,
      ownership,
      evidence: 'claimed',
      standing: 'unused',
    }
    return { source: atPoint(backupCopy.parse(backup), point), because: named }
  }
  if (survey.named) return { source: survey.named, because: named }
  if (host !== '') {
    const why = survey.hosts.find((one) => one.host === host)?.why
    throw refusal(
      why ? `The data on ${host} cannot be used: ${why}` : `${host} has no member data for ${cluster}.`,
    )
  }
  if (way === 'recommended' && situation === 'down') {
    if (survey.diagnosis.method === 'none') throw refusal(survey.diagnosis.text)
    const start = losslessStart(survey)
    if (start) return { source: start, because: survey.diagnosis.text }
  }
  return chooseCopy(question)
}

/** Old errors stay in etcd's log after a repair, so they do not block a start that an operator asks for. */
function forcedStart({ copies, hosts, clusterId, diagnosis }: RecoverySurvey): ChosenSource {
  const isStopped = (host: string) =>
    copies.some((one) => one.host === host && isInPlace(one) && !one.isRunning && one.clusterId === clusterId)
  const stopped = hosts.filter(({ host, member }) => member !== '' && isStopped(host)).map(({ host }) => host)
  const misled = hosts.flatMap(({ host, otherData }) => (stopped.includes(host) && otherData) || [])
  if (misled.length > 0) throw refusal(sentences(...misled))
  if (stopped.length > 0) return starting(stopped)
  throw refusal(
    `No stopped member has data that etcd can start with. Use way=survivor or way=snapshot. ${diagnosis.text}`,
  )
}

/** Returns the start of the members, if they form a quorum that has every write. */
function losslessStart({
  copies,
  hosts,
  startable,
  setAside,
  diagnosis,
  voters,
  unfinished,
}: RecoverySurvey): ChosenSource | undefined {
  const isOfMember = ({ host }: Copy) => hosts.some((one) => one.host === host && one.member !== '')
  const isPutBack = (one: Copy) => setAside.some(({ host, path }) => host === one.host && path === one.path)
  const candidates = copies.filter(({ standing }) => standing === 'candidate')
  const own = copies.filter(
    (one) => one.kind === 'survivor' && isOfMember(one) && (isInPlace(one) || isPutBack(one)),
  )
  const lastIndex = Math.max(...own.map((one) => (one.kind === 'survivor' && one.log?.index) || 0))
  // A member that was moved by hand has gone on, on a host that the inventory lists as a spare.
  const isElsewhere = candidates.some(
    (one) =>
      one.kind === 'survivor' &&
      isInPlace(one) &&
      !isOfMember(one) &&
      own.some(({ clusterId }) => clusterId === one.clusterId) &&
      !own.some((member) => includes(member, one, copies)) &&
      (one.log?.commit ?? 0) > lastIndex,
  )
  if (isElsewhere) return undefined
  if (diagnosis.method === 'start') return starting([...startable, ...(unfinished?.spares ?? [])])
  const [best, rival] = bestOfEach(candidates, copies)
  const able = own.filter(
    (one) => isPutBack(one) || startable.includes(one.host) || (isInPlace(one) && one.isRunning),
  )
  const isWhole = !rival && able.some((one) => best && includes(one, best, copies))
  const hasClone = new Set(able.map((one) => one.kind !== 'backup' && one.memberId)).size < able.length
  if (!able.some(isPutBack) || !isWhole || hasClone || able.length < quorumOf(voters)) return undefined
  const putBack = able.filter(isPutBack).map(({ host, path }) => ({ host, path }))
  return starting([...new Set([...startable, ...putBack.map(({ host }) => host)])], putBack)
}

function chooseCopy(question: Question): Choice {
  const { survey, request, situation } = question
  const { copies } = survey
  const { way } = request
  const wanted = copies.filter(
    ({ kind }) => way === 'recommended' || (kind === 'backup') === (way === 'snapshot'),
  )
  const tiers: readonly Copy['standing'][] =
    way === 'recommended' && situation !== 'down'
      ? ['candidate']
      : ['candidate', 'served', 'unfinished', 'foreign']
  const tier = tiers.find((each) => wanted.some(({ standing }) => standing === each))
  const eligible = wanted.filter(({ standing }) => standing === tier)
  const best = bestOfEach(eligible, copies)
  const [source] = best
  if (!source) throw refusal(whyNoSource(question))
  const rivals = [...best.slice(1), ...restoredFromUnknown(source, question)]
  // Data that has not been read is only presumed to have the most.
  const read = bestOfEach(
    eligible.filter(({ revision }) => revision !== undefined),
    copies,
  )
  const isCorrupted = rivals.some(
    (one) =>
      one.kind === 'survivor' &&
      source.kind === 'survivor' &&
      one.log &&
      one.log.index === source.log?.index &&
      one.ownWrites === undefined &&
      one.clusterId === source.clusterId,
  )
  if (rivals.length > 0)
    throw new RefusedError(
      `The copies of ${request.cluster} have diverged and cannot be merged, so choose the one to keep. The others are not deleted. ${isCorrupted ? 'Their logs show no difference, so one of the databases may be corrupted. ' : ''}${optionsText(question, [...new Set([source, ...rivals, ...read])])}`,
      { code: 'source-undecided' },
    )
  return { source, because: reasonFor(source, question) }
}

/** An unfinished restore may have left the only copy of a member's data that is now out of reach. */
function restoredFromUnknown(source: Copy, { survey, request }: Question): readonly Copy[] {
  if (request.way !== 'recommended' || survey.unreachable.length === 0 || source.revision === undefined)
    return []
  const least = source.revision
  // Each entry of a log adds at most one revision to its database.
  const most = least + ((source.kind === 'survivor' && source.log?.index) || 0)
  const isLater = ({ revision = 0 }: Copy) =>
    revision > most && (revision < least + request.bump || revision > most + request.bump)
  return survey.copies.filter((one) => one.standing === 'unfinished' && isLater(one)).slice(0, 1)
}

function optionsText(
  { survey, request }: Pick<Question, 'survey' | 'request'>,
  copies: readonly Copy[],
): string {
  const off = [...new Set([...request.acknowledgeUnreachable, ...survey.unreachable])]
  const confirming = { ...request, acknowledgeUnreachable: off }
  return sentences(
    ...copies.map((one) => `For ${describeCopy(one)}, run ${commandForCopy(confirming, one)}.`),
    off.length > request.acknowledgeUnreachable.length &&
      `With these commands, you confirm that etcd will stay stopped on ${off.join(', ')}.`,
  )
}

function reasonFor(source: Copy, { survey, request, situation }: Question): string {
  const subject = nameCopy(source).replace('the', 'The')
  if (request.way !== 'recommended') return `${subject} is the best for way=${request.way}.`
  if (situation === 'replace') return `${subject} has writes that ${request.cluster} has lost.`
  if (source.revision === undefined)
    return `etcd is running on ${source.host} but is not reporting its status, so the data there may be the newest. It is read and compared once etcd has stopped.`
  const other = survey.copies.find(
    (one) => one.standing === 'candidate' && (one.kind === 'backup') !== (source.kind === 'backup'),
  )
  const others = source.kind === 'backup' ? 'no data directory is usable' : 'there is no valid backup'
  return `${subject} is at revision ${source.revision}, and ${other ? 'no other usable copy has more' : others}.`
}

function whyNoSource({ survey, request, situation }: Question): string {
  const { cluster, way } = request
  const { hosts, copies, rejected, unknown } = survey
  const others = bestOfEach(
    // After a compaction, nothing shows whether a backup has lost writes.
    copies.filter(({ kind, standing }) => standing !== 'served' || kind === 'backup'),
    copies,
  )
  const ofData = hosts.flatMap(({ host, why, failure }) => (failure === '' ? why : `On ${host}: ${failure}`))
  const problem =
    way === 'survivor'
      ? ['No data directory is usable.', ...ofData]
      : way === 'snapshot'
        ? ['No valid backup was found.', ...rejected, ...unknown]
        : situation === 'down'
          ? [
              `${cluster} cannot be recovered, because no usable data or backup was found.`,
              ...rejected,
              ...unknown,
            ]
          : [`No usable copy is known to have writes that ${cluster} has lost.`, ...rejected]
  return sentences(
    ...problem,
    others.length > 0 &&
      `These copies are only restored if you name them. ${optionsText({ survey, request }, others)}`,
    'If you have a snapshot elsewhere, pass it to etcd-recover as snapshotHost and snapshotPath. For a file on this machine, use --snapshot FILE.',
  )
}
