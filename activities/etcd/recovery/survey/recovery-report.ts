import { replaceFirst } from '../../findings/remedies.ts'
import { membersIn } from '../../../../dsl/inventory/member-status.ts'
import type { BackupView } from '../../backup/snapshots/view.ts'
import { noPoint, type RestorePoint } from '../../backup/continuous/point.ts'
import { explain } from '../../findings/explain.ts'
import type { Observation } from '../../diagnosis/observe/observation.ts'
import { losesByWay, needlessRestore, survivorLoss } from './sentences.ts'
import { type HostView, type RecoverySurvey, type RecoveryWay, useWorkingCluster } from './survey-view.ts'
import { findingContextOf } from '../../diagnosis/rules/diagnose.ts'
import { decideRecovery, hostsThat, judgeSplit, mostCommon } from '../../diagnosis/rules/recovery.ts'
import { classifyHost, clusterOn, isUnmounted } from '../../diagnosis/rules/standing.ts'
import { hostViewOf } from './host-view.ts'
import { lossSentence, whyIndexUnknown, whyRevisionUnknown } from './loss.ts'
import { countOf } from '../../../../dsl/util/text.ts'
import { judgeHistory } from '../../diagnosis/rules/history.ts'
import { conflictsOf, historyToRecover } from './lost-history.ts'
import { sentences } from '../../../engine/action/finding.ts'
import type { BackupVerdict } from '../../../../views/backup-verdict.ts'

/** Inputs to the recovery report other than the observed cluster state. */
export interface Kept extends Pick<RecoverySurvey, 'timeline' | 'lineage'> {
  readonly backups: readonly BackupView[]
  readonly newestBackup: BackupView
  /** The hosts and buckets whose backups could not be listed. */
  readonly unreadHosts: readonly string[]
  readonly point?: RestorePoint
  readonly claimedRevision?: number
  readonly backupVerdict?: BackupVerdict
  /** The user that etcd ran as when the newest backup was taken. */
  readonly savedOwner?: string
  /** A sentence that lists stopped members with differing data; "" if no difference was found. */
  readonly differ: string
  readonly unknown: readonly string[]
}

/** Reports the recovery decision for a cluster, and what restoring from each source would lose. */
export function reportRecovery(seen: Observation, kept: Kept): RecoverySurvey {
  const { lost: verdict, recoverable, why, voters } = seen.quorum
  const hosts = seen.hosts.map(hostViewOf)
  const { backups, newestBackup, point = noPoint, claimedRevision = 0 } = kept
  const [ofBackups = ''] = newestBackup.ownership === 'unknown' ? [] : kept.lineage
  const wanted = historyToRecover(seen)
  const clusterId = wanted?.clusterId || mostCommon(seen.hosts.map(clusterOn), ofBackups) || ofBackups
  const isWanted = (view: HostView) =>
    view.clusterId === clusterId && (wanted?.hosts.includes(view.host) ?? true)
  const own = hosts.filter((host) => isWanted(host) && clusterId !== '')
  const claimed = { ...point, revision: Math.max(point.revision, point.storedRevision) }
  const saved = [...backups, claimed].filter((each) => each.clusterId === clusterId)
  const known: Known = {
    clusterId,
    knownRevision: Math.max(0, ...[...own, ...saved].map(({ revision }) => revision)),
    knownIndex: Math.max(0, ...own.map(({ index }) => index)),
    whyRevisionUnknown: wanted ? severalHistories : whyRevisionUnknown(hosts, clusterId, voters),
    whyIndexUnknown: wanted ? severalHistories : whyIndexUnknown(hosts, clusterId, voters),
  }
  // A member that is running without a leader also qualifies. Its data is read after it is stopped.
  const usable = seen.hosts
    .filter((host) => classifyHost(host) === 'runs' || (host.database && classifyHost(host) !== 'damaged'))
    .map(hostViewOf)
    .filter((host) => host.member !== '' && isWanted(host))
  // Terms and indexes of different histories cannot be compared.
  const highest = Math.max(...usable.map(({ revision }) => revision))
  const survivor = survivorChoice(
    hosts,
    usable.filter(({ revision }) => !wanted || revision === highest),
    known,
  )
  const rivals = backups.filter(({ path }) => wanted?.backups.includes(path) ?? true)
  const snapshot = snapshotChoice({ ...kept, backups: rivals }, known)
  const decision = verdict === 'no' ? undefined : decideRecovery(seen)
  const findings = decision ? [explain(decision.finding, findingContextOf(seen))] : []
  const isPending =
    findings[0]?.code === 'quorum-data-unknown' && hostsThat(seen, 'unknown').every((one) => one.isDeferred)
  const decided = isPending
    ? 'The databases of the stopped members have not been read yet. To get a recommendation, run etcd-inspect.'
    : sentences(findings[0]?.message, decision?.way === 'none' && findings[0]?.remedy.text)
  const { recommend, because } =
    wanted && (decision?.way ?? 'restore') === 'restore'
      ? chooseHistory(usable, survivor, wanted.backups.includes(snapshot.path) ? snapshot : none)
      : decision?.way === 'restore'
        ? chooseSource(seen, usable, { survivor, snapshot, newestBackup })
        : {
            recommend: decision?.way ?? 'none',
            because: decided || `The cluster has not lost quorum: ${why}`,
          }
  return {
    lost: recoverable,
    partial: newestBackup.state === 'unread' || seen.hosts.some(({ isDeferred }) => isDeferred),
    verdict,
    why,
    decision: findings[0]?.code ?? '',
    findings,
    instead: verdict === 'no' ? adviceWhileServing(seen, hosts, clusterId) : '',
    conflicts: conflictsOf(seen),
    historyUnknown: [...(seen.historyUnknown ?? [])],
    members: [...(membersIn(seen.etcd) ?? [])],
    hosts,
    ...known,
    lossByHost: Object.fromEntries(hosts.map((host) => [host.host, survivorLoss(host, known)])),
    startable: hostsThat(seen, 'startable').map(({ host }) => host),
    owner: mostCommon(hosts.map(({ owner }) => owner)) || (kept.savedOwner ?? ''),
    byHost: Object.fromEntries(hosts.map((host) => [host.host, host])),
    unreachable: hosts.filter(({ reachable }) => !reachable).map(({ host }) => host),
    unread: unreadOf(hosts),
    differ: kept.differ,
    timeline: kept.timeline,
    lineage: kept.lineage,
    backups: [...backups],
    ...(kept.backupVerdict && { backupVerdict: kept.backupVerdict }),
    unlisted: [...kept.unreadHosts],
    newestBackup,
    point,
    claimedRevision,
    rejected: rejectedBefore(newestBackup, rivals),
    survivor,
    snapshot,
    losesBy: losesByWay(survivor.loses, snapshot.loses),
    mendFirst: decision?.way === 'none' ? decided : '',
    unmounted: seen.hosts.filter(isUnmounted).map(({ host }) => host),
    recommend,
    because,
    needless: needlessRestore(recommend, because) || mayBeNeedless(seen),
    unknown: [...kept.unknown],
    summary: summaryOf({ ...kept, hosts, why, survivor, snapshot, recommend, because }),
  }
}

/** True if a member may be ahead of the snapshot, so that only the changes make the backup the better source. */
export const dependsOnChanges = (hosts: readonly HostView[], { revision, snapshotRevision }: RestorePoint) =>
  hosts.every((host) => host.revision < revision) &&
  hosts.some((host) => host.data === 'there' && (host.revision === 0 || host.revision > snapshotRevision))

function mayBeNeedless({ hosts, quorum }: Observation): string {
  const withData = hosts.filter((host) => host.member !== '' && hostViewOf(host).data === 'there')
  return withData.some(({ isDeferred }) => isDeferred) && withData.length * 2 > quorum.voters
    ? 'Most members still have their data, which has not been read yet. etcd-inspect reads it.'
    : ''
}

/** Chooses the source that loses the least data. A running member that was not read may have the newest data. */
function chooseSource(
  { quorum: { majorityRunsUnread } }: Observation,
  usable: readonly HostView[],
  { survivor, snapshot, newestBackup }: Pick<RecoverySurvey, 'survivor' | 'snapshot' | 'newestBackup'>,
): Pick<RecoverySurvey, 'recommend' | 'because'> {
  const choose = (recommend: RecoverySurvey['recommend'], because: string) => ({ recommend, because })
  const unread =
    names(usable.filter(({ readable, answers }) => !readable && !answers)) ||
    (majorityRunsUnread && 'a majority of the hosts')
  const running = `etcd is running on ${unread} but is not reporting its status, so the data there may be the newest.`
  if (unread && survivor.possible)
    return choose(
      'survivor',
      `${running} way=survivor stops etcd, reads that data and compares it with the backups.`,
    )
  if (unread) return choose('none', `${running} Stop etcd there and run etcd-recover again.`)
  if (survivor.possible && snapshot.possible && newestBackup.ownership !== 'own')
    return choose(
      'survivor',
      `No valid backup shares its history with the data on ${survivor.host}, so way=survivor loses the least data.`,
    )
  if (survivor.possible && (!snapshot.possible || Math.max(1, survivor.revision) >= snapshot.revision))
    return choose(
      'survivor',
      `The data on ${survivor.host} is at revision ${survivor.revision} or later${snapshot.possible ? ` and the latest valid backup is at ${snapshot.revision}` : ' and there is no valid backup'}, so way=survivor loses the least data.`,
    )
  if (!snapshot.possible) return choose('none', 'No usable data directory or valid backup was found.')
  return choose(
    'snapshot',
    survivor.possible
      ? `The backup is at revision ${snapshot.revision}, while the best data directory is only at ${survivor.revision}.`
      : 'No data directory is usable, but a valid backup is available.',
  )
}

const severalHistories = 'The cluster has had several histories, whose revisions cannot be compared.'

/** Chooses between the best member and the best backup of the history that is to be recovered. */
function chooseHistory(
  usable: readonly HostView[],
  survivor: RecoveryWay,
  snapshot: RecoveryWay,
): Pick<RecoverySurvey, 'recommend' | 'because'> {
  // The revision of a running member is 0 until it can be read.
  const isUnread =
    survivor.revision === 0 && !usable.some(({ host, readable }) => host === survivor.host && readable)
  if (survivor.possible && (isUnread || survivor.revision >= snapshot.revision))
    return {
      recommend: 'survivor',
      because: `The data on ${survivor.host} has writes that other members lack, and no backup is known to be newer.`,
    }
  return snapshot.possible
    ? {
        recommend: 'snapshot',
        because: `The backup at revision ${snapshot.revision} has writes that the members have lost.`,
      }
    : { recommend: 'none', because: 'No copy of the lost writes is usable.' }
}

const names = (hosts: readonly HostView[]): string => hosts.map(({ host }) => host).join(', ')

/** Returns what to do instead of a recovery when at least one member has a leader. */
function adviceWhileServing(seen: Observation, hosts: readonly HostView[], clusterId: string): string {
  const wrong = judgeHistory(seen) ?? (seen.etcd.split && judgeSplit(seen))
  if (wrong) {
    const { message, remedy } = explain(wrong, findingContextOf(seen))
    return sentences(message, remedy.text, remedy.command && `Use \`${remedy.command}\`.`)
  }
  const members = hosts.filter(({ member }) => member !== '')
  const strays = members.filter((host) => host.answers && host.clusterId !== clusterId)
  const own = members.filter((host) => host.clusterId === clusterId)
  if (strays.length === 0) return useWorkingCluster
  const stray = `etcd on ${names(strays)} belongs to a different cluster from the data on ${names(own)}.`
  if (2 * own.filter(({ answers }) => answers).length > members.length)
    return `${stray} ${replaceFirst(
      seen.cluster,
      strays.map(({ member }) => member),
    )}`
  return `${stray} Decide which data to keep. To keep the data on ${names(own)}, stop etcd on ${names(strays)}. Then run etcd-inspect.`
}

const byAge = (backups: readonly BackupView[]): readonly BackupView[] =>
  backups.toSorted((a, b) => (a.takenAt < b.takenAt ? 1 : -1))

type Known = Pick<
  RecoverySurvey,
  'clusterId' | 'knownRevision' | 'knownIndex' | 'whyRevisionUnknown' | 'whyIndexUnknown'
>

/** Sorts hosts by log, most up-to-date first. Like raft, compares the term of the last entry, then its index. */
function byAdvance(a: HostView, b: HostView): number {
  return b.term - a.term || b.index - a.index || b.revision - a.revision || (a.host < b.host ? -1 : 1)
}

function survivorChoice(hosts: readonly HostView[], usable: readonly HostView[], known: Known): RecoveryWay {
  const hasFailed = ({ lastEnd }: HostView): number => Number(lastEnd === 'failed')
  const [best] = usable.toSorted((a, b) => hasFailed(a) - hasFailed(b) || byAdvance(a, b))
  if (!best) {
    const reasons = hosts.map(({ host, why, failure }) => (failure === '' ? why : `On ${host}: ${failure}`))
    return { ...none, loses: ['No data directory is usable.', ...reasons].filter(Boolean).join(' ') }
  }
  const { host, path, revision, index, term, commit } = best
  const chosen = { possible: true, host, path, revision, at: '' }
  if (index === 0) {
    const why = known.whyIndexUnknown || `The log on ${host} cannot be read until etcd is stopped.`
    return { ...chosen, loses: `The entries after the end of its log. ${lossSentence(0, '', why)}` }
  }
  const unsure = commit > 0 && commit < index && uncommittedText(index - commit)
  const behind = known.knownIndex - index
  const amount = `${countOf(behind, 'entry', 'entries')} in another member's log (up to index ${known.knownIndex})`
  const loss = lossSentence(behind, amount, sentences(known.whyIndexUnknown, unsure))
  return { ...chosen, loses: `The entries after index ${index} of term ${term}, where its log ends. ${loss}` }
}

const uncommittedText = (count: number): string =>
  count === 1
    ? 'The last entry in that log was not known to be committed, so etcd will discard it.'
    : `The last ${count} entries in that log were not known to be committed, so etcd will discard them.`

function snapshotChoice({ newestBackup: newest, backups, point }: Kept, known: Known): RecoveryWay {
  const rejected = rejectedBefore(newest, backups)
  if (newest.path === '') return { ...none, loses: ['No valid backup was found.', ...rejected].join(' ') }
  const { host, path, revision, takenAt } = point ?? newest
  const since = point?.wholeUntil
    ? `The writes after revision ${revision}. With the continuous backup, the data is complete up to ${point.wholeUntil}`
    : `The writes after revision ${revision}, which was backed up at ${takenAt}`
  const behind = Math.max(0, known.knownRevision - revision)
  const amount = `${countOf(behind, 'revision')} up to the highest known revision (${known.knownRevision})`
  const foreign = `The backup belongs to cluster ${newest.clusterId}, but the data directories belong to ${known.clusterId}.`
  const loss = [newest.clusterId, ''].includes(known.clusterId)
    ? lossSentence(behind, amount, known.whyRevisionUnknown)
    : lossSentence(0, '', foreign)
  const unread = newest.state === 'unread' ? ['The backup has not been verified yet.'] : []
  const loses = [`${since}.`, loss, ...unread, ...rejected, ...(point?.problems ?? [])].join(' ')
  return { possible: true, host, path, revision, at: takenAt, loses }
}

/** Explains why newer backups cannot be used. Omits those that were merely not chosen, such as one of the same revision. */
function rejectedBefore(newest: BackupView, backups: readonly BackupView[]): string[] {
  const whyRejected = ({ state, why, clusterId, ownership }: BackupView) => {
    if (state === 'broken') return why
    if (ownership === 'abandoned') return 'it was superseded by a restore'
    const isForeign = ownership === 'other' || ![clusterId, ''].includes(newest.clusterId)
    return isForeign && `it belongs to cluster ${clusterId}`
  }
  return byAge(backups).flatMap((backup) => {
    const { host, path, takenAt, revision } = backup
    const why = takenAt > newest.takenAt && path !== newest.path && whyRejected(backup)
    return why
      ? `${path} on ${host}, taken at ${takenAt} with revision ${revision}, cannot be used: ${why}.`
      : []
  })
}

/** Returns the hosts of members whose revision is unknown and could therefore be the highest. */
function unreadOf(hosts: readonly HostView[]): string[] {
  return hosts
    .filter(({ member, data, revision }) => member !== '' && data !== 'none' && revision === 0)
    .map(({ host }) => host)
}

const none: RecoveryWay = { possible: false, host: '', path: '', revision: 0, at: '', loses: '' }

type Summed = Kept & Pick<RecoverySurvey, 'hosts' | 'why' | 'survivor' | 'snapshot' | 'recommend' | 'because'>

function summaryOf(summed: Summed): string {
  const { why, hosts, differ, survivor, snapshot, recommend, because, unreadHosts } = summed
  return [
    why,
    ...hosts.map(hostLine),
    ...(differ === '' ? [] : [differ]),
    `Recovery from a survivor${survivor.possible ? ` (${survivor.host}${survivor.revision > 0 ? `, revision ${survivor.revision} or later` : ''}) loses:` : ' is not possible:'} ${survivor.loses}`,
    `Recovery from a snapshot${snapshot.possible ? ` (${snapshot.host}:${snapshot.path}, revision ${snapshot.revision}) loses:` : ' is not possible:'} ${snapshot.loses}`,
    ...(unreadHosts.length === 0
      ? summed.unknown
      : [
          `Could not check the backups on ${unreadHosts.join(', ')}. There may be a newer backup there or in your recovery kit. Compare the timestamps, and pass a newer backup to etcd-restore-snapshot.`,
        ]),
    `Recommended: ${recommend}. ${because}`,
  ].join('\n')
}

function hostLine(view: HostView): string {
  const { host, member, reachable, service, data, term, index, revision, why, lastEnd, failure } = view
  const facts = [
    reachable ? `etcd ${service}` : 'unreachable',
    data === 'none' ? 'no data' : '',
    lastEnd === 'damaged' ? 'damaged data' : '',
    index > 0 ? `log ends at index ${index} of term ${term}` : '',
    revision > 0 ? `revision ${revision}` : '',
    reachable ? why.replace(/\.$/, '') : 'no response over SSH',
  ]
  return sentences(
    `${host} (${member || 'spare'}): ${facts.filter(Boolean).join(', ')}.`,
    failure !== why && failure,
  )
}
