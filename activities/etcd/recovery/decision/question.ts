import { listed } from '../../../../dsl/util/near.ts'
import { lostAmountText, ledUntil } from '../../../../views/recovery.ts'
import { consequence, type FoundConsequence } from '../../../common/consequence-schema.ts'
import { sentences } from '../../../engine/action/finding.ts'
import { endpointConsequences } from '../../applications/clients/endpoints.ts'
import { type Copy, nameCopy, describeCopy, databaseFile, isInPlace, placeOf } from '../survey/copy.ts'
import { authNoteOf } from './auth-changes.ts'
import { type RecoveryDecision, isNamed, isRestoring, type Restoring, wayOf } from './decision.ts'
import { includes } from './histories.ts'
import { consequencesForLeases } from './lease-consequences.ts'
import { entryCounts, isContinuous, knownRevision } from './loss.ts'
import type { Revised } from './revise.ts'
import { isCutShort, warningsOf } from './warnings.ts'

/** Lists what an approver must know about a recovery. Within a kind, what would be regretted most comes first. */
export function listConsequences(decision: Revised): FoundConsequence[] {
  const { acknowledgeUnreachable: off } = decision.request
  return [
    ...problemOf(decision),
    ...(isRestoring(decision) ? ofRestore(decision) : ofStart(decision)),
    ...consequence(
      'confirmation',
      'hosts-stay-off',
      off.length > 0 && `Hosts that you confirm are off: ${off.join(', ')}.`,
      `You confirm that ${listed(off, 3)} ${off.length === 1 ? 'stays' : 'stay'} off.`,
    ),
  ]
}

function problemOf({
  request: { cluster },
  survey,
  situation,
  because,
}: RecoveryDecision): FoundConsequence[] {
  const [state, details] = {
    down: [survey.verdict === 'yes' ? 'has lost quorum' : 'has no reachable quorum', survey.why],
    replace: survey.hasLostWrites
      ? ['is serving the wrong data', survey.diagnosis.text]
      : ['is serving data that will be replaced', ''],
    rollback: ['is healthy', 'It will be rolled back to an earlier state.'],
    serving: ['is serving, but Kubernetes is stopped', because],
  }[situation]
  return consequence('problem', 'state', sentences(`${cluster} ${state}.`, details), `${cluster} ${state}.`)
}

function ofStart(decision: Revised): FoundConsequence[] {
  const { source, survey, loss } = decision
  if (source.kind !== 'start') return []
  const { hosts, putBack } = source
  const [moved, planes] = [putBack.map(({ host }) => host), survey.controlPlane.stopped].map((some) =>
    some.join(', '),
  )
  const isUnfinished = survey.unfinished !== undefined
  return [
    ...consequence(
      'change',
      'start',
      hosts.length > 0 &&
        `${moved && `move back the data that an interrupted restore set aside on ${moved}, and `}start etcd on ${hosts.join(', ')} with the existing data. Way: start.`,
      `start etcd on ${listed(hosts, 3)}.`,
    ),
    ...consequence(
      'change',
      'finish-restore',
      isUnfinished &&
        'finish the interrupted restore: record it, update the inventory, give Patroni a primary if it is on hold, and take a backup.',
      'finish the interrupted restore.',
    ),
    ...consequence('change', 'start-control-plane', planes && `start the control plane on ${planes}.`),
    ...consequence(
      'loss',
      'lost-writes',
      'why' in loss
        ? loss.why
        : survey.diagnosis.method === 'start' || hosts.length === 0
          ? 'none.'
          : 'none expected.',
      isUnfinished
        ? survey.unfinished?.revision
          ? `all writes after revision ${survey.unfinished.revision}, where an unfinished restore ends.`
          : 'whatever an unfinished restore did not bring back.'
        : 'why' in loss
          ? `unknown; any writes that only ${survey.stranded.length > 0 ? `the log on ${listed(survey.stranded, 3)}` : 'a backup'} has.`
          : '',
    ).map(noneIf(!isUnfinished && !('why' in loss))),
    ...ofOtherHistories(decision),
    ...consequence('note', 'former-data', isUnfinished && survey.diagnosis.text),
    ...consequence('note', 'returning-hosts', isUnfinished && returningNote(survey)),
  ]
}

const noneIf =
  (isNone: boolean) =>
  (loss: FoundConsequence): FoundConsequence =>
    isNone ? { ...loss, none: true } : loss

const returningNote = ({ unreachable, isWorkerTemporary }: RecoveryDecision['survey']): string =>
  unreachable.length === 0
    ? ''
    : `If ${unreachable.join(', ')} should come back, an old member there serves stale data, and a majority of old members accepts writes. ${isWorkerTemporary ? 'No worker stays to fence them, so run etcd-fence-returned then.' : 'Your approval lets the worker stop and fence them, and their data is kept.'}`

/** Names the copies whose own writes a recovery gives up. A backup is not called lost unless that is known. */
function ofOtherHistories({ source, givenUp, survey }: RecoveryDecision): FoundConsequence[] {
  const isUnproven = (one: Copy) =>
    one.kind === 'backup' && (source.kind === 'start' || source.versus[placeOf(one)] !== 'lacks')
  const [lost, unproven] = [givenUp.filter((one) => !isUnproven(one)), givenUp.filter(isUnproven)]
  const describe = (one: Copy) => {
    const followers = survey.copies.filter(
      (other) =>
        isInPlace(other) &&
        other.host !== one.host &&
        other.standing === 'served' &&
        includes(one, other, survey.copies),
    )
    const also = isInPlace(one) ? followers.map(({ host }) => host).join(', ') : ''
    return `${describeCopy(one)}${also && ` and its copy on ${also}`}`
  }
  const places = lost.map((one) =>
    one.kind === 'backup' ? 'a backup' : `${one.host}${one.ownWrites ? ` (at least ${one.ownWrites})` : ''}`,
  )
  return [
    ...consequence(
      'loss',
      'other-history',
      lost.length > 0 && `any writes that exist only in ${lost.map(describe).join(', or in ')}.`,
      `any writes that exist only on ${listed([...new Set(places)], 3)}.`,
    ),
    ...consequence(
      'note',
      'uncompared-backups',
      unproven.length > 0 && `The data is not known to include ${unproven.map(describeCopy).join(' or ')}.`,
    ),
  ]
}

function ofRestore(decision: Restoring<Revised>): FoundConsequence[] {
  const { source, survey, situation, progress } = decision
  const withData = survey.hosts.flatMap(({ host, data }) => (data === 'there' ? host : [])).join(', ')
  const way = wayOf(source)
  return [
    ...consequence('change', way, `${changeOf(decision)} Way: ${way}.`, proposalOf(decision)),
    ...consequence(
      'change',
      'back-up-and-stop',
      situation === 'replace' && 'back up and stop every cluster that is serving on its hosts.',
      'back it up and stop it first.',
    ),
    ...warningsOf(decision),
    ...consequence(
      'loss',
      'lost-writes',
      describeLoss(decision) || 'No acknowledged writes will be lost.',
      `${briefLoss(decision)}.`,
    ).map(noneIf(decision.loss.kind === 'none')),
    ...ofOtherHistories(decision),
    ...effectsOf(decision),
    ...consequencesForLeases(decision),
    ...endpointConsequences(progress.plan.endpointsBefore, progress.plan.endpoints),
    ...(situation === 'rollback'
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
      source.kind === 'backup' &&
        source.evidence !== 'verified' &&
        'The snapshot is verified before it is used. If that reveals anything worse, the run stops or asks again.',
      'The backup is not verified yet, so the run may ask again.',
    ),
    ...notesOf(decision),
  ]
}

export const memberOf = ({ source, survey }: Restoring): string =>
  (isInPlace(source) && survey.hosts.find(({ host }) => host === source.host)?.member) || ''

function changeOf(decision: Restoring<Revised>): string {
  const { request, progress, stopsFirst, source } = decision
  const areStopped = stopsFirst && (progress.tried ?? progress.sent)
  return `${sourceText(decision, source)} The old members ${areStopped ? 'are stopped and' : 'will be'} fenced, and the cluster ${request.identity === 'same' ? 'will keep its' : 'will get a new'} ID. The members will be ${progress.plan.outlook}`
}

function sourceText(decision: Restoring, source: Copy): string {
  const { revision, keys, host } = source
  const at = revision === undefined ? 'an unknown revision' : `revision ${revision}`
  if (source.kind === 'backup')
    return `restore all members from ${placeOf(source)}${source.point ? `. ${source.point.text}` : `, ${at}, taken at ${source.takenAt ?? 'an unknown time'}.`}`
  if (source.kind === 'database')
    return `rebuild the cluster from the database ${host}:${databaseFile(source)} (${at}), which has no usable log.`
  const member = memberOf(decision)
  const held = source.evidence === 'verified' ? `${at}, ${keys} keys` : `${at} or later`
  return `rebuild the cluster from ${member ? `the data of ${member} on ${host}` : nameCopy(source)}${revision ? ` (${held})` : ''}.`
}

function proposalOf(decision: Restoring): string {
  const { source, situation } = decision
  if (source.kind === 'database') return `rebuild it from the database on ${source.host}.`
  if (source.kind === 'survivor')
    return `rebuild it from ${memberOf(decision) || `${source.aside ? 'a directory' : 'the data'} on ${source.host}`}.`
  if (isCutShort(decision)) return 'restore a backup up to its first unusable change.'
  if (source.cluster) return `restore a backup of ${source.cluster}.`
  return situation === 'rollback' ? `stop it and restore revision ${source.revision}.` : 'restore a backup.'
}

/** Describes the loss in full. Returns "" if there is none. */
export function describeLoss(decision: RecoveryDecision): string {
  const { source, loss, survey, request } = decision
  if (loss.kind === 'none') return ''
  if (source.kind === 'start') return 'why' in loss ? loss.why : ''
  const amount = lostAmountText(loss, source.kind === 'survivor')
  const known = knownRevision(survey)
  const isCounted = 'count' in loss && source.kind !== 'survivor' && !request.point
  const isExact = source.kind !== 'survivor' || source.evidence === 'verified'
  const after =
    isContinuous(decision) && isExact && source.revision !== undefined
      ? `, after revision ${source.revision}`
      : ''
  return sentences(
    `${amount}${after}${isCounted ? `, up to the highest known revision (${known})` : ''}.`,
    'why' in loss && loss.why,
    undoneText(request.since, source.keys),
  )
}

function undoneText(since: RecoveryDecision['request']['since'], keys: number | undefined): string {
  if (!since) return ''
  const deleted = keys === undefined ? 'all' : Math.max(0, keys - since.older)
  const written = since.names.length === 0 ? '' : ` Written since: ${since.names.join(', ')}.`
  return `${since.created} keys created since then will be removed, ${since.changed} will revert to their earlier value, and ${deleted} deleted keys will be restored.${written}`
}

/** Returns a time, in UTC, before which the source has every write. */
export function completeUntil(decision: Restoring): string | undefined {
  const { source, survey } = decision
  if (!isContinuous(decision)) return undefined
  if (source.kind === 'backup') return source.point?.wholeUntil || source.takenAt
  const own = survey.hosts.find(({ host }) => host === placeOf(source))
  const ledMs = ledUntil(Date.parse(own?.leaderLostAt ?? ''))
  return ledMs > 0 ? new Date(ledMs).toISOString() : undefined
}

function briefLoss(decision: Restoring<Revised>): string {
  const { source, loss, survey, request } = decision
  if (loss.kind === 'none') return 'none'
  const until = completeUntil(decision)?.slice(0, 19).replace('T', ' ')
  if (source.kind === 'backup') {
    if (until) return `any writes after ${until} UTC`
    if (source.cluster) return `all writes of ${request.cluster}`
    if (decision.progress.snapshot?.own === false)
      return `all writes of ${request.cluster}, if this is another cluster's snapshot`
    return source.takenAt ? 'all writes that the backup lacks' : 'all writes since the backup (age unknown)'
  }
  const [known, own = Infinity] = [knownRevision(survey), source.revision]
  if (!isContinuous(decision)) return `all writes that ${source.host} lacks`
  if (source.evidence === 'verified' && own < known) return `at least revisions ${own + 1} to ${known}`
  // A new commit index alone is not flushed, so after a crash the entries that etcd discards can be older.
  const isCut = source.kind === 'survivor' && Boolean(entryCounts(source, survey)?.dropped)
  if (until)
    return `possibly writes after ${until} UTC${isCut ? `, and the last log entries on ${source.host}` : ''}`
  return source.kind === 'database'
    ? 'unknown; any writes that only a log had'
    : 'unknown; any writes that only other members had'
}

function effectsOf({ survey, situation, progress: { plan } }: Revised): FoundConsequence[] {
  const { planes } = survey.controlPlane
  const without = plan.hosts.filter((host) => !planes.includes(host))
  const [before, after] = [survey.hosts.filter(({ member }) => member !== '').length, plan.hosts.length]
  return [
    ...consequence(
      'effect',
      'no-failure-tolerated',
      after > 0 &&
        after < Math.min(before, 3) &&
        `Only ${after} of ${before} members will be restored, so no failure will be tolerated.`,
      'No failure will be tolerated afterwards.',
    ),
    ...consequence(
      'effect',
      'outage',
      situation !== 'down' &&
        'All members will stop, and the cluster will be unavailable until they are restored.',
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
      planes.length > 0 && without.length > 0 && `No API server runs on ${without.join(', ')}.`,
    ),
  ]
}

function notesOf(decision: Restoring<Revised>): FoundConsequence[] {
  const { source, survey, request, situation, progress } = decision
  const isBackup = source.kind === 'backup'
  const hasRivals = survey.copies.some(
    (one) => one.standing === 'candidate' && placeOf(one) !== placeOf(source),
  )
  const notes = {
    'newer-data-wins':
      !isBackup &&
      !isNamed(request) &&
      source.evidence !== 'verified' &&
      hasRivals &&
      'If another copy turns out to have newer data once all members have stopped, that data will be used instead.',
    'no-backup-first':
      request.point &&
      situation === 'down' &&
      'The cluster has lost quorum, so its current state cannot be backed up.',
    'snapshot-unknown':
      isBackup &&
      source.takenAt === undefined &&
      "The snapshot has no manifest, so its age and cluster ID are unknown. The integrity of the source member's data is also unknown.",
    'backups-rejected': isBackup && !isNamed(request) && survey.rejected.join('\n'),
    'changes-unusable': isBackup && source.point?.problems.join(' '),
    'users-replaced': isBackup && authNoteOf(decision),
    'stale-clients':
      survey.controlPlane.planes.length > 0
        ? 'Objects deleted after the restore point will reappear, and kubelets will terminate pods created after it. The run lists both.'
        : 'Restart all clients that watch the cluster afterwards.',
    'returning-hosts': progress.plan.moves.length > 0 && returningNote(survey),
  }
  const restart = survey.controlPlane.planes.length > 0 ? '' : 'Restart watching clients afterwards.'
  return Object.entries(notes).flatMap(([code, text]) =>
    consequence('note', code, text ?? '', code === 'stale-clients' ? restart : ''),
  )
}
