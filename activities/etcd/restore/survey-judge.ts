import type { BackupView } from '../backup/view.ts'
import { noPoint, type RestorePoint } from '../changes/point.ts'
import { quorumOf } from '../inspect/serving.ts'
import { lossOf, lossText, whyIndexUnknown, whyRevisionUnknown } from './loss.ts'
import { adviceWhileServing, isStartable, recommended, runs } from './recommend.ts'
import { losesByWay, needlessRestore, survivorLoss } from './sentences.ts'
import type { RecoveryWay, HostView, RecoverySurvey } from './survey-view.ts'

interface Found {
  readonly lost: boolean
  readonly verdict: RecoverySurvey['verdict']
  readonly why: string
  /** The number of voters in the membership. Default: the members of the inventory. */
  readonly voters?: number
  /** The hosts of members that run, and wait for a quorum. */
  readonly waiting?: readonly string[]
  /** etcd runs on a majority of the hosts without telling its state. */
  readonly majorityRunsUnread: boolean
  readonly hosts: readonly HostView[]
  readonly backups: readonly BackupView[]
  readonly newestBackup: BackupView
  readonly point?: RestorePoint
  /** A sentence that lists stopped members with differing data; "" if no difference was found. */
  readonly differ: string
  readonly unknown: readonly string[]
}

/** Judges both ways to recover: what each would lose, and which one is better. Pure. */
export function judgeSurvey(found: Found): RecoverySurvey {
  const clusterId = clusterIdOf(found.hosts, found.backups)
  const own = found.hosts.filter((host) => host.clusterId === clusterId && clusterId !== '')
  const knownRevision = Math.max(
    0,
    ...[
      ...own,
      ...[...found.backups, found.point ?? noPoint].filter((each) => each.clusterId === clusterId),
    ].map(({ revision }) => revision),
  )
  const knownIndex = Math.max(0, ...own.map(({ index }) => index))
  const { voters = found.hosts.filter(({ member }) => member !== '').length } = found
  const unknowns = {
    whyRevisionUnknown: whyRevisionUnknown(found.hosts, clusterId, voters),
    whyIndexUnknown: whyIndexUnknown(found.hosts, clusterId, voters),
  }
  const known = { revision: knownRevision, index: knownIndex, clusterId, ...unknowns }
  const members = own.filter(({ member }) => member !== '')
  // A member that runs without a leader counts as well. Its data is read after it is stopped.
  const usable = members.filter((host) => (host.readable || runs(host)) && host.lastEnd !== 'damaged')
  const survivor = survivorChoice(found, usable, known)
  const snapshot = snapshotChoice(found, known)
  const advice = recommended({ ...found, voters, own: members, survivor, snapshot })
  const expired = certificateAdvice(found.hosts)
  const { recommend } = advice
  const because = advice.mendFirst !== '' && expired !== '' ? expired : advice.because
  const hosts = [...found.hosts]
  return {
    lost: found.lost,
    verdict: found.verdict,
    why: found.why,
    instead: found.verdict === 'no' ? adviceWhileServing(hosts, clusterId) : '',
    hosts,
    clusterId,
    knownRevision,
    knownIndex,
    ...unknowns,
    lossByHost: Object.fromEntries(
      hosts.map((host) => [host.host, survivorLoss(host, { knownIndex, ...unknowns })]),
    ),
    startable: members.filter(isStartable).map(({ host }) => host),
    owner: mostCommon(hosts.map(({ owner }) => owner).filter(Boolean)),
    byHost: Object.fromEntries(hosts.map((host) => [host.host, host])),
    unreachable: hosts.filter(({ reachable }) => !reachable).map(({ host }) => host),
    unread: unreadOf(hosts),
    differ: found.differ,
    backups: [...found.backups],
    newestBackup: found.newestBackup,
    point: found.point ?? noPoint,
    rejected: rejectedBefore(found.newestBackup, found.backups),
    survivor,
    snapshot,
    losesBy: losesByWay(survivor.loses, snapshot.loses),
    mendFirst: expired || advice.mendFirst,
    recommend,
    because,
    needless: needlessRestore(recommend, because),
    unknown: [...found.unknown],
    summary: summaryOf({ ...found, survivor, snapshot, recommend, because }),
  }
}

/** Returns advice if expired certificates are the reason why the quorum is lost; "" otherwise. */
function certificateAdvice(hosts: readonly HostView[]): string {
  const members = hosts.filter(({ member }) => member !== '')
  const expired = members.filter(
    ({ data, certificatesEnded }) => data === 'there' && certificatesEnded.length > 0,
  )
  return expired.length <= members.length - quorumOf(members.length) ? '' : expiredCertificates(expired)
}

/** Explains that expired certificates are the reason for a lost quorum, and how to replace them. */
export function expiredCertificates(hosts: readonly { readonly host: string }[]): string {
  return `The certificates of ${hosts.map(({ host }) => host).join(', ')} have expired, so the members cannot talk to each other. Their data is intact, and nothing has to be restored: replace the certificates with etcd-renew-certificates.`
}

/** Returns the cluster ID of most data directories. The last backup decides a tie, or alone if no data is left. */
export function clusterIdOf(hosts: readonly HostView[], backups: readonly BackupView[]): string {
  const ids = hosts.map((host) => host.clusterId).filter(Boolean)
  const last = byAge(backups)[0]?.clusterId ?? ''
  return mostCommon(ids.toSorted((a, b) => Number(b === last) - Number(a === last))) || last
}

const byAge = (backups: readonly BackupView[]): readonly BackupView[] =>
  backups.toSorted((a, b) => (a.takenAt < b.takenAt ? 1 : -1))

interface Known extends Pick<RecoverySurvey, 'whyRevisionUnknown' | 'whyIndexUnknown'> {
  readonly revision: number
  readonly index: number
  readonly clusterId: string
}

/** Sorts hosts by their logs, the most advanced first. Like raft, compares the term of the last entry, then its index. */
export function byAdvance(a: HostView, b: HostView): number {
  return b.term - a.term || b.index - a.index || b.revision - a.revision || (a.host < b.host ? -1 : 1)
}

function survivorChoice({ hosts }: Found, usable: readonly HostView[], known: Known): RecoveryWay {
  const hasFailed = ({ lastEnd }: HostView): number => Number(lastEnd === 'failed')
  const [best] = usable.toSorted((a, b) => hasFailed(a) - hasFailed(b) || byAdvance(a, b))
  if (!best) {
    const reasons = hosts.map(({ host, why, failure }) => (failure === '' ? why : `On ${host}: ${failure}`))
    return { ...none, loses: ['No data directory can be used.', ...reasons].filter(Boolean).join(' ') }
  }
  const { host, path, revision, index, term, commit } = best
  const chosen = { possible: true, host, path, revision, at: '' }
  if (index === 0) {
    const why = known.whyIndexUnknown || `The log on ${host} can be read only once etcd is stopped there.`
    return { ...chosen, loses: `The entries after the end of its log. ${lossText(lossOf(0, why), '')}` }
  }
  const unsure =
    commit > 0 && commit < index
      ? `The last ${index - commit} entries of that log were not known to be committed, so etcd drops them.`
      : ''
  const why = [known.whyIndexUnknown, unsure].filter(Boolean).join(' ')
  const loss = lossText(
    lossOf(known.index - index, why),
    `entries of another log (up to index ${known.index})`,
  )
  return { ...chosen, loses: `The entries after index ${index} of term ${term}, where its log ends. ${loss}` }
}

function snapshotChoice({ newestBackup: newest, backups, point }: Found, known: Known): RecoveryWay {
  const rejected = rejectedBefore(newest, backups)
  if (newest.path === '') return { ...none, loses: ['No sound backup was found.', ...rejected].join(' ') }
  const { host, path, revision, takenAt } = point ?? newest
  const since = point?.wholeUntil
    ? `The writes after revision ${revision}. With the continuous backup, the data is whole up to ${point.wholeUntil}`
    : `The writes after revision ${revision}, taken at ${takenAt}`
  const loss =
    newest.clusterId === known.clusterId
      ? lossOf(Math.max(0, known.revision - revision), known.whyRevisionUnknown)
      : lossOf(
          0,
          `The backup belongs to cluster ${newest.clusterId}, and the data directories to ${known.clusterId}.`,
        )
  const loses = [
    `${since}.`,
    lossText(loss, `revisions up to the highest known one (${known.revision})`),
    ...rejected,
    ...(point?.problems ?? []),
  ].join(' ')
  return { possible: true, host, path, revision, at: takenAt, loses }
}

/** Returns for each later backup why it cannot be used. */
function rejectedBefore(newest: BackupView, backups: readonly BackupView[]): string[] {
  return byAge(backups)
    .filter(({ takenAt, path }) => takenAt > newest.takenAt && path !== newest.path)
    .map(
      ({ host, path, takenAt, revision, state, why, clusterId }) =>
        `${path} on ${host}, taken at ${takenAt} with revision ${revision}, cannot be used: ${state === 'broken' ? why : `it belongs to cluster ${clusterId}`}.`,
    )
}

/** Returns the hosts of members whose revision is unknown. It may be the highest of all. */
function unreadOf(hosts: readonly HostView[]): string[] {
  return hosts
    .filter(({ member, data, revision }) => member !== '' && data !== 'none' && revision === 0)
    .map(({ host }) => host)
}

const none: RecoveryWay = { possible: false, host: '', path: '', revision: 0, at: '', loses: '' }

function mostCommon(values: readonly string[]): string {
  const count = (value: string): number => values.filter((other) => other === value).length
  return values.toSorted((a, b) => count(b) - count(a))[0] ?? ''
}

type Summed = Found & Pick<RecoverySurvey, 'survivor' | 'snapshot' | 'recommend' | 'because'>

function summaryOf({ why, hosts, differ, survivor, snapshot, recommend, because, unknown }: Summed): string {
  return [
    why,
    ...hosts.map(hostLine),
    ...(differ === '' ? [] : [differ]),
    `A survivor${survivor.possible ? ` (${survivor.host}${survivor.revision > 0 ? `, revision ${survivor.revision} or later` : ''}) loses:` : ' is not possible:'} ${survivor.loses}`,
    `A snapshot${snapshot.possible ? ` (${snapshot.host}:${snapshot.path}, revision ${snapshot.revision}) loses:` : ' is not possible:'} ${snapshot.loses}`,
    ...unknownLines(hosts, unknown),
    `Recommended: ${recommend}. ${because}`,
  ].join('\n')
}

/** The line of a host says already why it does not answer. */
function unknownLines(hosts: readonly HostView[], unknown: readonly string[]): readonly string[] {
  const isAbout = (host: string, line: string) =>
    line.startsWith('The backups ') && line.includes(` on ${host} are unknown`)
  const silent = hosts.filter(
    ({ host, reachable }) => !reachable && unknown.some((line) => isAbout(host, line)),
  )
  const others = unknown.filter((line) => !silent.some(({ host }) => isAbout(host, line)))
  const lines = [
    ...(silent.length === 0
      ? []
      : [`The backups on ${silent.map(({ host }) => host).join(', ')} are unknown.`]),
    ...others,
  ]
  const mayBeNewer =
    'A newer backup may lie there, or in your kit: compare its time, and name it in etcd-restore-snapshot.'
  return unknown.some((line) => line.startsWith('The backups ')) ? [...lines, mayBeNewer] : lines
}

/** A host that is off gives any of these by chance. The question must stay the same, so that its proposal answers it. */
const silence = /no answer within|timed out|ETIMEDOUT|E(HOST|NET)UNREACH|No route to host/

function hostLine({
  host,
  member,
  reachable,
  service,
  data,
  term,
  index,
  revision,
  why,
  lastEnd,
}: HostView): string {
  const facts = [
    reachable ? `etcd ${service}` : 'not reachable',
    data === 'none' ? 'no data' : '',
    lastEnd === 'damaged' ? 'damaged data' : '',
    index > 0 ? `log ends at index ${index} of term ${term}` : '',
    revision > 0 ? `revision ${revision}` : '',
    !reachable && silence.test(why) ? 'no answer over SSH' : why.replace(/\.$/, ''),
  ]
  return `${host} (${member || 'spare'}): ${facts.filter(Boolean).join(', ')}.`
}
