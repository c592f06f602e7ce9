import { consequence, type FoundConsequence } from '../../../common/consequence-schema.ts'
import { ownershipWarning } from '../../backup/snapshots/timeline.ts'
import { type BackupCopy, type Copy, nameCopy, describeCopy, isInPlace } from '../survey/copy.ts'
import { authWarningsOf } from './auth-changes.ts'
import { commandForCopy, isNamed, recoverCommand, type Restoring } from './decision.ts'
import { bestOfEach, includes } from './histories.ts'
import type { Revised } from './revise.ts'

/** Lists why a restore could be a mistake, starting with what an operator would regret most. */
export function warningsOf(decision: Restoring<Revised>): FoundConsequence[] {
  const { source, request, survey, progress } = decision
  const { cannotBump = [] } = progress.snapshot ?? {}
  const { obstacles, unreachable } = survey.controlPlane
  const unconfirmed = unreachable.filter((host) => !request.acknowledgeUnreachable.includes(host))
  const auth = authWarningsOf(decision)
  const isOff = ({ code }: FoundConsequence) => code === 'auth-disabled'
  return [
    ...(source.kind === 'backup' ? ofOrigin(decision, source) : []),
    ...auth.filter(isOff),
    ...ofBetterSources(decision),
    ...auth.filter((one) => !isOff(one)),
    ...warning(
      'password-differs',
      progress.changes?.refusesLogin &&
        'THIS SNAPSHOT REJECTS THE PASSWORD IN THE INVENTORY. Approve only if you have the password that was valid when it was taken, and update the inventory when the members start.',
      'the password differs.',
    ),
    ...warning(
      'history-unknown',
      survey.historyUnknown.length > 0 &&
        `Another copy may have newer writes. ${survey.historyUnknown.join(' ')}`,
      'another copy may have newer writes.',
    ),
    ...warning(
      'revision-goes-back',
      request.bump > 0 &&
        cannotBump.length > 0 &&
        `The etcd on ${cannotBump.join(', ')} is too old to raise the revision, so clients will see revisions again and watchers can miss changes. Stop all clients until the restore ends, or reject and install a newer patch release. See "A restore asks if it cannot raise the revision" in CHANGELOG.md.`,
      'the revision goes back, so stop all clients.',
    ),
    ...warning(
      'control-plane-left',
      obstacles.length + unconfirmed.length > 0 &&
        [
          'The run cannot restart the whole Kubernetes control plane, so part of it can keep a stale cache.',
          ...obstacles,
          ...unconfirmed.map((host) => `${host} cannot be reached.`),
        ].join(' '),
      'part of the control plane is not restarted.',
    ),
    ...warning(
      'no-hash',
      source.kind === 'backup' &&
        source.isBare &&
        'The snapshot has NO HASH (as with a copy of member/snap/db), so damage to it cannot be ruled out, and the latest writes of its member may be missing.',
      'the snapshot has no hash.',
    ),
  ]
}

const warning = (code: string, text: string | false | undefined, brief: string) =>
  consequence('warning', code, text, brief)

function ofOrigin({ request, progress }: Restoring<Revised>, source: BackupCopy): FoundConsequence[] {
  const { cluster, ownership, clusterId = '', standing } = source
  const { own = true, members = [] } = progress.snapshot ?? {}
  if (cluster !== undefined)
    return warning(
      'foreign-backup',
      `THIS IS A BACKUP OF ANOTHER CLUSTER: ${cluster}, with cluster ID ${clusterId}. ${request.cluster} becomes a copy of it.`,
      `this is a backup of ${cluster}.`,
    )
  return [
    ...warning(
      'foreign-backup',
      ownership && standing !== 'candidate' && ownershipWarning(request.cluster, { ownership, clusterId }),
      "maybe another cluster's backup.",
    ),
    ...warning(
      'other-members',
      !own &&
        request.otherNames === 'ask' &&
        `THIS SNAPSHOT MAY BELONG TO ANOTHER CLUSTER: it lists ${members.join(', ') || 'no members'}, and no member of ${request.cluster}.`,
      'the snapshot lists other members.',
    ),
  ]
}

/** True if a damaged or missing segment of the continuous backup ended the changes early. */
export function isCutShort({ source, request, survey }: Restoring): boolean {
  if (source.kind !== 'backup' || !source.point) return false
  const claimed =
    request.point?.revision ?? (source.clusterId === survey.clusterId ? survey.claimedRevision : 0)
  return source.point.revision < (claimed ?? 0)
}

function ofBetterSources(decision: Restoring<Revised>): FoundConsequence[] {
  const { source, request, survey, situation } = decision
  const { copies, diagnosis, hosts, voters, unlisted } = survey
  if (request.point) return []
  const isBetter = (one: Copy) =>
    one.standing === 'candidate' && includes(one, source, copies) && !includes(source, one, copies)
  const [data] = bestOfEach(
    copies.filter((one) => one.kind !== 'backup' && isBetter(one)),
    copies,
  )
  const { restorable, problems = [] } = survey.backupVerdict ?? {}
  const reached = problems.some(({ code }) => code === 'backup-unconfirmed') ? 0 : (restorable?.revision ?? 0)
  const backup = copies.find((one) => one.kind === 'backup' && isBetter(one))
  const isOwn = source.kind === 'backup' && source.clusterId === survey.clusterId
  const saved = Math.max(backup?.revision ?? 0, isOwn && isNamed(request) ? reached : 0)
  const unread = copies.filter((one) => isInPlace(one) && !one.isRunning && one.revision === undefined)
  const withData = hosts.filter(({ member, data: state }) => member !== '' && state === 'there')
  const mayStart = unread.length > 0 && withData.length * 2 > voters
  return [
    ...warning(
      'needless-restore',
      situation === 'down' &&
        (isNamed(request) || request.way !== 'recommended') &&
        (diagnosis.method === 'start' || mayStart) &&
        `NOTHING NEEDS TO BE LOST if starting the members is enough. ${mayStart ? 'Most members still have their data, which has not been read yet. etcd-inspect reads it.' : diagnosis.text}`,
      'starting the members may be enough.',
    ),
    ...warning(
      'newer-survivor',
      data &&
        `There may be newer writes in ${describeCopy(data)}. To use it, reject and run ${commandForCopy(request, data)}.`,
      data?.revision === undefined || source.revision === undefined
        ? 'a survivor may have newer data.'
        : `a survivor is at revision ${data.revision}, this ${source.kind === 'backup' ? 'backup' : 'data'} at ${source.revision}.`,
    ),
    ...warning(
      'backup-may-be-newer',
      saved > (source.revision ?? Infinity) &&
        `The backups reach revision ${saved}, which is newer than ${nameCopy(source)}. To restore them, reject and run ${recoverCommand(request, { way: 'snapshot' })}.`,
      'the backups have newer data.',
    ),
    ...warning(
      'older-backup',
      source.kind === 'backup' &&
        !isNamed(request) &&
        survey.rejected.length > 0 &&
        'A newer backup cannot be used, so an older one will be restored. If you have another copy, reject and restore that.',
      `a newer backup cannot be used.${unlisted.length > 0 ? ` ${unlisted.join(', ')} cannot be reached, and may have an intact copy.` : ''}`,
    ),
    ...warning(
      'given-up-source',
      (source.standing === 'given-up' || (source.kind === 'backup' && source.ownership === 'abandoned')) &&
        'An earlier restore or etcd-accept-loss gave up this data.',
      'this data was given up earlier.',
    ),
  ]
}
