import { otherWay, type RecoveryChoice } from './choice.ts'
import { listed } from '../../../../dsl/util/near.ts'
import { ledUntil } from '../../../../views/recovery.ts'
import { consequence, type FoundConsequence } from '../../../common/consequence-schema.ts'
import { chosenBackup, isBehind, isCutShort, type RecoveryFigures, type RecoveryQuestion } from './figures.ts'
import { consequencesForLeases } from './lease-consequences.ts'
import { endpointConsequences } from '../../applications/clients/endpoints.ts'

/** Lists what an approver must know about a recovery. */
export function consequencesOfRecovery(
  asked: RecoveryQuestion,
  figures: RecoveryFigures,
): FoundConsequence[] {
  const { cluster, way, survey, over, acknowledgeUnreachable: off } = asked.choice
  const state = over
    ? 'is serving data that will be replaced'
    : !survey.lost
      ? 'is healthy'
      : survey.verdict === 'yes'
        ? 'has lost quorum'
        : 'has no reachable quorum'
  const problem = over
    ? `${cluster} ${state}.`
    : survey.lost
      ? `${cluster} ${state}. ${survey.summary.split('\n')[0]}`
      : `${cluster} is healthy, but will be rolled back to an earlier state.`
  return [
    ...consequence('problem', 'state', problem, `${cluster} ${state}.`),
    ...consequence(
      'change',
      'back-up-and-stop',
      over && 'back up and stop every cluster that is serving on its hosts.',
      'back it up and stop it.',
    ),
    ...(way === 'start' ? ofStart(asked) : ofRestore(asked, figures)),
    ...ofOtherHistories(asked.choice, isCutShort(asked.choice, figures.point)),
    ...consequence(
      'confirmation',
      'hosts-stay-off',
      off.length > 0 && `Hosts that you confirm are off: ${off.join(', ')}.`,
      `You confirm that ${listed(off, 3)} ${off.length === 1 ? 'stays' : 'stay'} off.`,
    ),
  ]
}

/** Names the copies whose own writes a recovery gives up. */
function ofOtherHistories({ survey, way, host, path }: RecoveryChoice, isShort: boolean) {
  const isUsed = (one: (typeof survey.conflicts)[number]) =>
    way === 'snapshot' ? one.path === path : way === 'survivor' && one.path === '' && one.host === host
  const others = survey.conflicts.filter((one) => !isUsed(one))
  const places = others.map((one) => (one.kind === 'backup' ? 'a backup' : one.host))
  const used = survey.conflicts.find(isUsed)
  return [
    ...consequence(
      'warning',
      'history-unknown',
      survey.historyUnknown.length > 0 &&
        `Another copy may have newer writes. ${survey.historyUnknown.join(' ')}`,
      'another copy may have newer writes.',
    ),
    ...consequence(
      'note',
      'kept-history',
      used !== undefined && !isShort && `The cluster will have all writes in ${used.text}.`,
    ),
    ...consequence(
      'loss',
      'other-history',
      others.length > 0 &&
        `any writes that exist only in ${others.map(({ text }) => text).join(', or in ')}.`,
      `any writes that exist only on ${listed([...new Set(places)], 3)}.`,
    ),
  ]
}

function ofStart({ choice: { startable, survey } }: RecoveryQuestion): FoundConsequence[] {
  const change = `start etcd on ${startable.join(', ')} with the existing data. Way: start.`
  const isUnfinished = survey.recommend === 'start' && survey.decision === 'quorum-restore-unfinished'
  return [
    ...consequence('change', 'start', change, `start etcd on ${listed(startable, 3)}.`),
    ...(isUnfinished
      ? consequence(
          'loss',
          'lost-writes',
          survey.because,
          'whatever an unfinished restore did not bring back.',
        )
      : consequence(
          'loss',
          'lost-writes',
          survey.conflicts.length === 0 &&
            (survey.decision === 'quorum-members-stopped' ? 'none.' : 'none expected.'),
        )),
  ]
}

/** True once a snapshot or its manifest has been read. Only the data tells how many keys a rollback brings back. */
const hasFigures = ({ choice, plan, sent }: RecoveryQuestion): boolean =>
  sent !== undefined || (plan.backups.length > 0 && !choice.planned)

function ofRestore(asked: RecoveryQuestion, figures: RecoveryFigures): FoundConsequence[] {
  const { way, survey, planned, path } = asked.choice
  const isRead = way === 'survivor' ? path !== '' : hasFigures(asked)
  const withData = survey.hosts.flatMap(({ host, data }) => (data === 'there' ? host : [])).join(', ')
  const lost = isRead
    ? figures.lost || 'No acknowledged writes will be lost.'
    : survey[way === 'survivor' ? way : 'snapshot'].loses || 'unknown until the data has been read.'
  return [
    ...consequence('change', way, `${changeOf(asked, figures)} Way: ${way}.`, proposalOf(asked, figures)),
    ...warningsOf(asked, figures),
    ...consequence('loss', 'lost-writes', lost, `${lossOf(asked, figures)}.`),
    ...consequencesForLeases(asked, figures),
    ...endpointConsequences(asked.plan.endpointsBefore, asked.plan.endpoints),
    ...effectsOf(asked),
    ...(planned && !survey.lost
      ? consequence(
          'undo',
          'undo-by-backup',
          'The current state will be backed up first. To undo the restore, restore to just before the cluster stopped.',
          'To undo it, restore again.',
        )
      : consequence(
          'undo',
          'no-rollback',
          `There is no rollback once the restored cluster serves requests.${withData ? ` The old data is kept on ${withData}.` : ''}`,
          withData ? 'No rollback, but the old data is kept.' : 'There is no rollback.',
        )),
    ...consequence(
      'problem',
      'not-verified',
      way === 'snapshot' &&
        !asked.sent &&
        'The snapshot is verified before it is used. If that reveals anything worse, the run stops or asks again.',
      'The backup is not verified yet, so the run may ask again.',
    ),
    ...notesOf(asked),
  ]
}

function changeOf({ choice, plan }: RecoveryQuestion, { loss, point, takenAt }: RecoveryFigures): string {
  const { way, member, host, path, keys, identity } = choice
  const held = path === '' ? `revision ${loss.revision} or later` : `revision ${loss.revision}, ${keys} keys`
  const revision = loss.revision < 0 ? 'an unknown revision' : `revision ${loss.revision}`
  const source =
    way === 'survivor'
      ? `rebuild the cluster from the data of ${member} on ${host}${loss.revision > 0 ? ` (${held})` : ''}.`
      : `restore all members from ${loss.source}${point.path ? `. ${point.text}` : `, ${revision}, taken at ${takenAt}.`}`
  return `${source} The old members ${way === 'survivor' && path !== '' ? 'are stopped and' : 'will be'} fenced, and the cluster ${identity === 'same' ? 'will keep its' : 'will get a new'} ID. The members will be ${plan.outlook}`
}

function proposalOf({ choice }: RecoveryQuestion, { point }: RecoveryFigures): string {
  const { way, member, survey, over } = choice
  if (way === 'survivor') return `rebuild it from ${member}.`
  if (isCutShort(choice, point)) return 'restore a backup up to its first unusable change.'
  return survey.lost || over ? 'restore a backup.' : `stop it and restore revision ${point.revision}.`
}

function warningsOf(
  { choice, plan, sent, snapshot, refusesLogin }: RecoveryQuestion,
  { warning, point }: RecoveryFigures,
) {
  const { way, survey, planned, named } = choice
  const isOvertaken = isCutShort(choice, point) && survey.survivor.revision > point.revision
  const { restorable, problems = [] } = survey.backupVerdict ?? {}
  const reached = problems.some(({ code }) => code === 'backup-unconfirmed') ? 0 : (restorable?.revision ?? 0)
  return [
    ...consequence('warning', 'foreign-backup', warning, "maybe another cluster's backup."),
    ...consequence(
      'warning',
      'needless-restore',
      !planned &&
        !choice.over &&
        survey.needless !== '' &&
        `NOTHING NEEDS TO BE LOST if starting the members is enough. ${survey.recommend === 'start' ? survey.because : survey.needless}`,
      'starting the members may be enough.',
    ),
    ...consequence(
      'warning',
      'newer-survivor',
      way === 'snapshot' &&
        !planned &&
        (survey.recommend === 'survivor' || isOvertaken) &&
        `The data on ${survey.survivor.host} may be newer than this snapshot. To use it, reject and run ${otherWay(choice, 'survivor')}.`,
      isOvertaken
        ? `a survivor is at revision ${survey.survivor.revision}, this backup at ${point.revision || choice.revision}.`
        : 'a survivor may have newer data.',
    ),
    ...consequence(
      'warning',
      'older-backup',
      way === 'snapshot' &&
        !named &&
        !planned &&
        survey.rejected.length > 0 &&
        'A newer backup cannot be used, so an older one will be restored. If you have another copy, reject and restore that.',
      `a newer backup cannot be used.${survey.unlisted?.length ? ` ${survey.unlisted.join(', ')} cannot be reached, and may have an intact copy.` : ''}`,
    ),
    ...consequence(
      'warning',
      'backup-may-be-newer',
      way === 'survivor' &&
        choice.revision < survey.snapshot.revision &&
        survey.newestBackup.ownership === 'own' &&
        (choice.revision === 0 && !named
          ? `The latest backup may be newer than the data on ${choice.host}, which cannot be read while etcd runs. If it is, the run stops before it replaces any data.`
          : survey.recommend === 'snapshot' &&
            `The backups reach revision ${survey.snapshot.revision}. The writes up to there that ${choice.host} lacks will be lost.`),
      'the backup may be newer.',
    ),
    ...consequence(
      'warning',
      'backup-may-be-newer',
      way === 'snapshot' &&
        named &&
        (chosenBackup(choice, plan)?.revision ?? Infinity) < reached &&
        `The backups reach revision ${reached}, which is newer than this snapshot. Without snapshotPath, the newest state is restored.`,
      'the backups have newer data.',
    ),
    ...consequence(
      'warning',
      'no-hash',
      sent?.hashed === false && 'The snapshot has no hash, so damage to it cannot be ruled out.',
      'the snapshot has no hash.',
    ),
    ...consequence(
      'warning',
      'revision-goes-back',
      choice.bump > 0 &&
        !!snapshot?.cannotBump.length &&
        `The etcd on ${snapshot.cannotBump.join(', ')} is too old to raise the revision, so clients will see revisions again and watchers can miss changes. Stop all clients until the restore ends, or reject and install a newer patch release. See "A restore asks if it cannot raise the revision" in CHANGELOG.md.`,
      'the revision goes back, so stop all clients.',
    ),
    ...consequence(
      'warning',
      'password-differs',
      refusesLogin &&
        'THIS SNAPSHOT REJECTS THE PASSWORD IN THE INVENTORY. Approve only if you have the password that was valid when it was taken, and update the inventory when the members start.',
      'the password differs.',
    ),
  ]
}

function lossOf(asked: RecoveryQuestion, { lostRevisions, point, takenAt }: RecoveryFigures): string {
  const { way, host, survey, revision } = asked.choice
  if (way === 'survivor') {
    if (lostRevisions === 0 && !survey.lossByHost[host]?.dropped) return 'none'
    if (isBehind(asked.choice)) return `at least revisions ${revision + 1} to ${survey.knownRevision}`
    const ledMs = ledUntil(Date.parse(survey.hosts.find((one) => one.host === host)?.leaderLostAt ?? ''))
    return ledMs > 0
      ? `possibly writes after ${utcOf(new Date(ledMs).toISOString())}`
      : 'unknown; any writes that only other members had'
  }
  if (hasFigures(asked) && lostRevisions === 0) return 'none'
  const wholeUntil = utcOf(point.wholeUntil || point.takenAt || takenAt)
  return wholeUntil ? `any writes after ${wholeUntil}` : 'all writes since the backup (age unknown)'
}

const utcOf = (time: string): string =>
  /^\d{4}-/.test(time) ? `${time.slice(0, 19).replace('T', ' ')} UTC` : ''

const effectsOf = ({ choice: { survey, planes }, plan }: RecoveryQuestion): FoundConsequence[] => [
  ...consequence(
    'effect',
    'outage',
    !survey.lost && 'All members will stop, and the cluster will be unavailable until they are restored.',
    'The cluster is down meanwhile.',
  ),
  ...consequence(
    'effect',
    'control-plane-stops',
    planes.length > 0 &&
      `The Kubernetes control plane stops on ${planes.join(', ')} until etcd is back. Pods keep running, but failed pods will not be replaced.`,
    'Kubernetes is stopped meanwhile.',
  ),
  ...consequence(
    'note',
    'no-api-server',
    planes.length > 0 &&
      plan.hosts.some((host) => !planes.includes(host)) &&
      `No API server runs on ${plan.hosts.filter((host) => !planes.includes(host)).join(', ')}.`,
  ),
]

function notesOf({ choice, plan, sent }: RecoveryQuestion): FoundConsequence[] {
  const { way, survey, planned, planes, named, host, path } = choice
  const isSnapshot = way === 'snapshot'
  const hasRivals = survey.hosts.some((one) => one.host !== host && one.member !== '' && one.data === 'there')
  const notes = {
    'newer-data-wins':
      !isSnapshot &&
      !named &&
      path === '' &&
      hasRivals &&
      'If another member turns out to have newer data once all members have stopped, that data will be used instead.',
    'no-backup-first':
      planned && survey.lost && 'The cluster has lost quorum, so its current state cannot be backed up.',
    'snapshot-unknown': isSnapshot && (sent?.unknown ?? plan.snapshotUnknown).join('\n'),
    'backups-rejected': isSnapshot && !named && !planned && survey.rejected.join('\n'),
    'users-replaced':
      isSnapshot && 'Any etcd users, roles and passwords will be replaced by those in the snapshot.',
    'stale-clients':
      planes.length > 0
        ? 'Objects deleted after the restore point will reappear, and kubelets will terminate pods created after it. The run lists both.'
        : 'Restart all clients that watch the cluster afterwards.',
    'returning-hosts':
      survey.unreachable.length > 0 &&
      `If ${survey.unreachable.join(', ')} should come back, run etcd-fence-returned: an old member serves stale data, and a majority of old members accepts writes.`,
  }
  return Object.entries(notes).flatMap(([code, text]) => consequence('note', code, text))
}
