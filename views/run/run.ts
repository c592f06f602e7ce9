import { identityText } from '../../dsl/policy/person.ts'
import { lockLabel } from '../../dsl/program/lock.ts'
import { startTimeText } from '../../dsl/program/start-time.ts'
import { listed } from '../../dsl/util/near.ts'
import { bytesText, elapsed } from '../../dsl/util/duration.ts'
import { afterColon, isoTime } from '../../dsl/util/text.ts'
import type { RunPhase, StepStatus, StepView } from '../../workflows/contract/ports.ts'
import type { Reach } from '../../workflows/contract/plan.ts'
import type { RunStatus } from '../../workflows/contract/run-api.ts'
import { type Line, linesOf, text, type Tone, toned } from './lines.ts'
import { type MemberStatus, unknownLag } from '../../dsl/inventory/member-status.ts'

/** The labels, icons and messages that describe a run, shared by all media. */

export interface Appearance {
  readonly sign: string
  readonly word: string
  readonly tone: Tone
}

const look = (sign: string, word: string, tone: Tone): Appearance => ({ sign, word, tone })

export const phaseAppearances: Readonly<Record<RunPhase, Appearance>> = {
  starting: look('⏳', 'starting', 'muted'),
  scheduled: look('🕑', 'scheduled', 'muted'),
  queued: look('⏳', 'queued', 'warn'),
  running: look('▶️', 'running', 'active'),
  paused: look('⏸️', 'paused', 'warn'),
  waiting: look('✋', 'awaiting a decision', 'bad'),
  rollingBack: look('↩️', 'rolling back', 'warn'),
  done: look('✅', 'done', 'good'),
  rolledBack: look('↩️', 'rolled back', 'warn'),
  aborted: look('❌', 'aborted', 'bad'),
  cancelled: look('❌', 'cancelled', 'warn'),
  failed: look('❌', 'failed', 'bad'),
}

export const isFinalPhase = (phase: RunPhase | undefined): boolean =>
  ['done', 'rolledBack', 'aborted', 'cancelled', 'failed'].includes(phase ?? '')

/** Returns the label for a run's state, or "" if it is unknown. */
export function stateWords({ phase, terminated }: { phase?: RunPhase; terminated?: true }): string {
  if (terminated) return 'terminated'
  return phase === undefined ? '' : phaseAppearances[phase].word
}

export const stepAppearances: Readonly<Record<StepStatus, Appearance>> = {
  pending: look('○', '', 'muted'),
  running: look('●', '', 'active'),
  done: look('✔', '', 'good'),
  rescued: look('✔', 'rescued', 'warn'),
  skipped: look('·', 'skipped', 'warn'),
  notNeeded: look('·', 'not needed', 'muted'),
  failed: look('✖', 'failed', 'bad'),
  waiting: look('✖', 'failed, waiting', 'bad'),
  asking: look('?', 'awaiting an answer', 'warn'),
  undone: look('↺', 'undone', 'warn'),
}

/** Returns a step's state, duration, progress and note. Without `nowMs`, no live elapsed time is shown. */
export function stepNotes(step: StepView, progress = '', nowMs?: number): readonly string[] {
  const { status, note = '' } = step
  // The question of a waiting step is shown separately.
  const isAsked = status === 'waiting' || status === 'asking'
  return [stepAppearances[status].word, timeOf(step, nowMs), progress, isAsked ? '' : note].filter(Boolean)
}

function timeOf({ status, startedMs, endedMs, untilMs }: StepView, nowMs: number | undefined): string {
  if (startedMs === undefined || status === 'notNeeded') return ''
  if (status !== 'running') return endedMs === undefined ? '' : elapsed(endedMs - startedMs)
  if (nowMs === undefined)
    return untilMs === undefined ? '' : `since ${isoTime(startedMs)}, until ${isoTime(untilMs)}`
  return `${elapsed(nowMs - startedMs)}${untilMs === undefined ? '' : ` of ${elapsed(untilMs - startedMs)}`}`
}

interface Progress {
  readonly done?: number
  readonly total?: number
  readonly unit?: string
}

export const amountOf = ({ unit }: Progress, amount: number): string =>
  unit === 'bytes' ? bytesText(amount) : String(amount)

/** Returns undefined if the total is unknown. `amounts` looks like `1.2 GiB of 3 GiB`. */
export function shareOf(progress: Progress) {
  const { done, total = 0 } = progress
  if (done === undefined || total <= 0) return undefined
  const percent = Math.max(0, Math.min(100, Math.floor((100 * done) / total)))
  return { percent, amounts: `${amountOf(progress, done)} of ${amountOf(progress, total)}` }
}

type Situation = Partial<
  Pick<
    RunStatus,
    'paused' | 'queuedBehind' | 'cancelRequested' | 'untold' | 'scheduled' | 'laterQuestions' | 'isReset'
  >
> & {
  readonly view: Partial<Pick<RunStatus['view'], 'overrides' | 'warnings' | 'phase'>>
}

const mostOverrides = 10

/** Describes overridden guards, failed notifications, and why an active run is not progressing. */
export function situationLines(
  { view, paused, queuedBehind, cancelRequested, untold, scheduled, laterQuestions, isReset }: Situation,
  isOpen: boolean,
): readonly Line[] {
  return linesOf(
    isOpen &&
      isReset &&
      toned(
        'bad',
        'This run was reset in Temporal and cannot continue. Terminate it there, and start a new run.',
      ),
    view.overrides
      ?.slice(-mostOverrides)
      .map(({ guard, by, comment, summary, refusal }) =>
        toned(
          'bad',
          `OVERRIDDEN: guard "${guard}" at "${summary}", approved by ${by}${comment && ` (${comment})`}. The guard had refused: ${refusal}`,
        ),
      ),
    // For any other outcome, the warnings are already in the message.
    view.phase === 'done' && view.warnings?.map((warning) => toned('bad', `Warning: ${warning}`)),
    untold?.map(({ channel, reason }) => toned('warn', `Warning: ${channel} was not notified: ${reason}`)),
    isOpen &&
      view.phase === 'scheduled' &&
      scheduled &&
      linesOf(
        text(
          `Scheduled for ${startTimeText(scheduled)}. It holds no lock until then, and asks again if something has changed.`,
        ),
        laterQuestions && toned('warn', laterQuestionsText(laterQuestions)),
      ),
    isOpen &&
      paused &&
      toned(
        'warn',
        `Paused by ${identityText(paused)} at ${isoTime(paused.sinceMs)}${afterColon(paused.reason)}`,
      ),
    isOpen &&
      queuedBehind &&
      toned(
        'warn',
        `Waiting for the lock on ${lockLabel(queuedBehind)}. ${queuedBehind.run}, started by ${queuedBehind.by}, has held it since ${isoTime(queuedBehind.sinceMs)}.${queuedBehind.elsewhere === undefined ? '' : ' That run belongs to another Quorate installation.'}`,
      ),
    isOpen && cancelRequested === true && toned('warn', 'Cancelled: the run will stop before its next step.'),
  )
}

export const laterQuestionsText = (summaries: readonly string[]): string =>
  `Once started, it may still ask about ${listed(
    summaries.map((one) => `“${one}”`),
    5,
  )}.`

/** `Inventory /etc/quorate/inventory.yaml: h1 at 10.0.0.1, h2 at 10.0.0.2` */
export function reachText({ inventory, hosts, more }: Reach): string {
  const places = [
    ...Object.entries(hosts).map(([name, address]) => `${name} at ${address}`),
    ...(more > 0 ? [`${more} more`] : []),
  ]
  return `Inventory ${inventory}${afterColon(places.join(', '))}`
}

/** Appends the target cluster to a runbook's title. */
export const withCluster = (title: string, cluster: string | undefined): string =>
  cluster === undefined ? title : `${title} (${cluster})`

export function memberView(member: MemberStatus, nowMs: number): Appearance {
  const [{ healthy, reachable, serves, isLearner }, word] = [member, stateOf(member, nowMs)]
  if (healthy) return look('✔', word, 'good')
  if (reachable && isLearner) return look('○', word, 'warn')
  return serves === 'unknown' ? look('?', word, 'warn') : look('✖', word, 'bad')
}

/** Under load, members always lag by a few entries. A lag below this is not shown. */
const NOTEWORTHY_LAG = 100

function stateOf(member: MemberStatus, now: number): string {
  const { healthy, reachable, isLeader, isLearner, version, lag, why, unreachableSinceMs } = member
  if (member.outdated) return why
  if (!reachable) {
    const lasted = unreachableSinceMs === undefined ? '' : ` for ${elapsed(now - unreachableSinceMs)}`
    return `${member.serves === 'no' ? 'unreachable' : 'unknown'}${lasted}${afterColon(why)}`
  }
  const role = isLeader ? 'leader' : isLearner ? 'learner' : ''
  const behind =
    lag !== unknownLag && (lag >= NOTEWORTHY_LAG || (isLearner && lag > 0)) ? `${lag} behind` : ''
  return [version, role, behind, healthy ? '' : why].filter((part) => part !== '').join(', ')
}
