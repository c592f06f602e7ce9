import { z } from 'zod'
import { commandText } from '../../../../dsl/program/named-command.ts'
import { own } from '../../../../dsl/util/json.ts'
import { asCode } from '../../../../dsl/util/text.ts'
import type { DecidedRecovery } from '../../../../views/recovery-decision.ts'
import { blankOf } from '../../../common/blank.ts'
import { problemsOf } from '../../../common/problems.ts'
import { sentences } from '../../../engine/action/finding.ts'
import { describeCopy, placeOf } from '../survey/copy.ts'
import { authTodoOf } from './auth-changes.ts'
import { isRestoring, type Restoring, wayOf } from './decision.ts'
import { consequencesForLeases } from './lease-consequences.ts'
import { entryCounts, isContinuous, knownRevision } from './loss.ts'
import { completeUntil, describeLoss, memberOf } from './question.ts'
import { mayLoseWrites } from './restore-inputs.ts'
import { kubernetesOutcome, type Revised } from './revise.ts'
import { warningsOf } from './warnings.ts'

const [text, whole] = [z.string(), z.int()]
const texts = z.array(text)

/** The values of the runbooks' outputs. Those document "" and -1 for what is absent or unknown. */
export const recoveryResult = z.strictObject({
  warning: text.describe('What must be read before anything else'),
  way: z
    .enum(['start', 'survivor', 'snapshot', 'none'])
    .describe('The method; "none" if etcd was left alone'),
  source: text.describe("HOST for a member's data, otherwise HOST:PATH"),
  origin: text.describe('A sentence on where the data is from'),
  member: text.describe("The survivor's member"),
  revision: whole.describe('The last revision that was kept'),
  keys: whole.describe('The number of keys in the source'),
  takenAt: text.describe('When the snapshot was taken'),
  knownRevision: whole.describe('The highest revision in any copy'),
  lost: text.describe('The loss in words'),
  lostCount: whole.describe('The number of lost revisions, or log entries for a survivor'),
  entriesDropped: whole.describe("The entries in the survivor's log that were not known to be committed"),
  snapshot: text.describe("The snapshot of the survivor's data"),
  saved: texts.describe('The backups of the clusters that were serving'),
  alarm: text.describe('Why the restored cluster accepts no writes'),
  backup: text.describe('The first backup of the restored cluster'),
  backupHost: text.describe('Its host'),
  patroni: texts.describe('What happened to each Patroni cluster'),
  kubernetes: kubernetesOutcome.describe('What Kubernetes has lost'),
  todo: texts.describe('What is left to do'),
})

export function recoveryResultOf(decision: Revised): z.output<typeof recoveryResult> {
  const { survey, loss, progress, request, givenUp } = decision
  const { restored, tried, saved = [], plan } = progress
  const source = isRestoring(decision) ? decision.source : undefined
  const entries =
    source?.kind === 'survivor' && isContinuous(decision) ? entryCounts(source, survey) : undefined
  const leftOut = plan.moves.length > 0 ? survey.unreachable.join(', ') : ''
  const fence = commandText({ runbook: 'etcd-fence-returned', cluster: request.cluster, inputs: {} })
  return {
    warning:
      leftOut && survey.isWorkerTemporary
        ? `No worker stays to fence ${leftOut}. If old members return there, they serve stale data and can form a second cluster. Keep them off, or run this as soon as they boot: ${fence}`
        : '',
    way: decision.situation === 'serving' ? 'none' : wayOf(decision.source),
    source: source ? placeOf(source) : '',
    origin: originOf(decision),
    member: isRestoring(decision) ? memberOf(decision) : '',
    revision: source?.revision ?? 0,
    keys: source?.keys ?? -1,
    takenAt: (source?.kind === 'backup' && source.takenAt) || 'an unknown time',
    knownRevision: Math.max(knownRevision(survey), source?.revision ?? 0),
    lost: sentences(
      describeLoss(decision),
      source &&
        givenUp.length > 0 &&
        `Given up, but not deleted: ${givenUp.map(describeCopy).join(', and ')}.`,
    ),
    lostCount:
      loss.kind === 'none'
        ? 0
        : loss.kind === 'exact'
          ? loss.count
          : entries?.why === ''
            ? entries.behind
            : -1,
    entriesDropped: entries?.dropped ?? 0,
    snapshot: restored?.encrypted || (tried?.result.kind === 'opened' ? tried.result.path : ''),
    saved,
    alarm: restored?.alarm ?? '',
    backup: restored?.backup ?? '',
    backupHost: restored?.backupHost ?? '',
    patroni: [...(restored?.patroni ?? []), ...(restored?.patroniAdvice ?? [])],
    kubernetes: progress.kubernetes ?? blankOf(kubernetesOutcome),
    todo: isRestoring(decision)
      ? [...authTodoOf(decision), ...remainingWarnings(decision), ...leftToDo(decision, leftOut)]
      : survey.unfinished
        ? leftToDo(decision, leftOut)
        : [],
  }
}

function originOf(decision: Revised): string {
  if (decision.situation === 'serving') return 'Its data was left alone.'
  if (!isRestoring(decision)) return 'Its members were started with their own data.'
  const { source } = decision
  const from = source.kind === 'backup' ? `the backup ${asCode(placeOf(source))}` : source.host
  return `It has the data of ${from}${source.revision === undefined ? '' : `, up to revision ${source.revision}`}.`
}

/** The tasks that follow from the question's warnings, by code. The others only matter before the approval. */
const tasksAfterWarning: Readonly<Record<string, string>> = {
  'revision-goes-back': 'Restart all clients, because the revision has gone back.',
  'patroni-unprotected': "Check that Patroni's primary is the server with all rows. Its old keys are back.",
  'patroni-absent': 'Once Patroni has the right primary, start the Patroni servers that you stopped.',
  'no-hash': 'Check the data with your applications. The snapshot had no hash.',
  'history-unknown': 'Look for newer writes in the copies that could not be compared, before you clean up.',
  'newer-survivor': "Look for newer writes in the members' old data, before you clean up.",
  'backup-may-be-newer': 'Look for newer writes in the backups, before they are pruned.',
}

const remainingWarnings = (decision: Restoring<Revised>): string[] =>
  [...warningsOf(decision), ...consequencesForLeases(decision)].flatMap(
    ({ code }) => own(tasksAfterWarning, code) ?? [],
  )

function leftToDo({ request, survey, progress }: Revised, leftOut: string): string[] {
  const { plan, restored, kubernetes, saved = [] } = progress
  const { planes, obstacles, unreachable } = survey.controlPlane
  const run = (runbook: string, inputs: Readonly<Record<string, string>> = {}) =>
    commandText({ runbook, cluster: request.cluster, inputs })
  const away = unreachable.filter((host) => !request.acknowledgeUnreachable.includes(host))
  const retired = plan.endpointsBefore.some((url) => !plan.endpoints.includes(url))
  return [
    ...problemsOf(
      Boolean(restored?.alarm) &&
        `Free space, so that the cluster accepts writes: ${run('etcd-maintenance', { keep: '0' })}`,
      restored?.patroniAdvice,
      retired && `Point the clients at ${asCode(plan.endpoints.join(','))}`,
      planes.length === 0 && 'Restart every client that watches the cluster.',
      obstacles.length > 0 &&
        `Restart the control plane components that the run could not. ${obstacles.join(' ')}`,
      away.length > 0 &&
        `Once ${away.join(', ')} can be reached, restart the control plane components and the kubelet there, and run ${run('etcd-after-change')}`,
      Boolean(kubernetes?.otherNodes.length) &&
        `On the nodes ${kubernetes?.otherNodes.join(', ')}, run: ${asCode('systemctl restart kubelet')}`,
      Boolean(kubernetes?.unknownPods.length) && 'Follow the advice for each pod under unknownPods.',
      restored?.backup === '' && `Take a backup: ${run('etcd-backup')}`,
      plan.left.map(
        (name) => `Add ${name} again, on a spare: ${run('etcd-add-member', { name, to: 'HOST' })}`,
      ),
      leftOut !== '' && `When ${leftOut} can be reached again: ${run('etcd-fence-returned')}`,
      survey.unfinished &&
        `Find the snapshot copies that the interrupted run has left: ${run('etcd-inspect')}`,
      saved.length > 0 &&
        `Look for writes worth keeping in the replaced data: ${saved.map(asCode).join(', ')}`,
      survey.hosts.some(({ data }) => data === 'there') &&
        `Once you no longer need the old data: ${run('etcd-clean-up')}`,
    ),
  ]
}

/** Returns the form in which the audit log stores a decision. */
export function auditRecordOf(decision: Revised): DecidedRecovery {
  const { situation, source, loss, givenUp, request, progress } = decision
  const common = {
    quorate: 'recovery/1',
    ...{ situation, loss, givenUp: givenUp.map(describeCopy) },
    members: Object.fromEntries(progress.plan.seats.map(({ member, host }) => [member, host])),
    leases: !mayLoseWrites(decision) ? 'valid' : request.keepLeases ? 'kept' : 'replaced',
  } as const
  if (source.kind === 'start') return { ...common, source: { kind: 'start', hosts: source.hosts } }
  const restoring = { ...decision, source }
  const { kind, host, path, evidence, revision, clusterId } = source
  return {
    ...common,
    source: {
      ...{ kind, host, path, evidence, revision, clusterId },
      ...(kind === 'backup' && {
        cluster: source.cluster,
        takenAt: source.takenAt,
        wholeUntil: source.point?.wholeUntil || undefined,
      }),
      member: memberOf(restoring) || undefined,
      isContinuous: isContinuous(decision),
      completeUntil: completeUntil(restoring),
    },
  }
}
