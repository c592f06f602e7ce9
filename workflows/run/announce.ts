import {
  ActivityFailure,
  ApplicationFailure,
  CancelledFailure,
  defaultPayloadConverter,
} from '@temporalio/common'
import { condition, scheduleActivity } from '@temporalio/workflow'
import type { Values } from '../../dsl/util/json.ts'
import { lineText } from '../../views/run/lines.ts'
import { resultView, todoLines } from '../../views/run/result.ts'
import { identityText } from '../../dsl/policy/person.ts'
import { reminderPauseMs } from '../../dsl/policy/reminders.ts'
import { elapsed } from '../../dsl/util/duration.ts'
import { oneLine, shortened } from '../../dsl/util/text.ts'
import type { Announcing, NotifyRequest } from '../contract/notices.ts'
import type { NoticeResult, Waiting } from '../contract/ports.ts'
import type { RunResult } from '../contract/run-api.ts'
import { phaseWords } from '../decisions/offers.ts'
import { asEndFailure } from './end-failure.ts'
import type { RunSession } from './run-session.ts'
import { emergencyFlags, questionView, notificationText } from '../../views/run/question.ts'
import { hasChange } from '../contract/old-histories.ts'

/** Schedules a notification. `summary` labels its row in the Temporal UI timeline. */
export const notify = (request: NotifyRequest, summary: string): Promise<NoticeResult> =>
  scheduleActivity('quorate.notify', [request], {
    summary,
    startToCloseTimeout: '1m',
    retry: { initialInterval: '500ms', maximumAttempts: 3 },
  })

type Announcement = Required<Pick<NotifyRequest, 'name' | 'step' | 'text'>> & Pick<NotifyRequest, 'event'>

/** Sends a notification. A delivery failure does not affect the run. */
async function announce(session: RunSession, announcement: Announcement, summary: string): Promise<void> {
  const down = announcement.name === 'end' ? session.members.leftDown : session.down
  const request = {
    run: session.identity,
    ...announcement,
    text: shortened(announcement.text, 4000),
    ...(down.length > 0 && announcement.event !== 'answered' && { down }),
  }
  try {
    const { failed } = await notify(request, rowText(summary))
    for (const { channel, reason } of failed) session.untold.set(channel, reason)
  } catch (error) {
    if (!(error instanceof ActivityFailure)) throw error
  }
}

/**
 * Truncates a summary. The server rejects more than 400 bytes (`limit.userMetadataSummarySize`), including JSON
 * encoding and metadata.
 */
export function rowText(text: string): string {
  let row = oneLine(text, 170)
  while ((defaultPayloadConverter.toPayload(row).data?.length ?? 0) > 320)
    row = shortened(row, row.length - 10)
  return row
}

function nameOf({ title, identity: { cluster, lock } }: RunSession): string {
  const locked = cluster ?? lock?.label
  return locked === undefined ? title : `${title} (${locked})`
}

/**
 * Sends a notification and reminders for each question that a run asks. The timer for the next reminder appears at the
 * top of the run's timeline in the Temporal UI, where it shows what the run is waiting for.
 */
export async function announceWaits(
  session: RunSession,
  { events, remindAfterMs }: Announcing,
): Promise<never> {
  for (;;) {
    await condition(() => session.waiting !== undefined)
    const { waiting } = session
    if (waiting === undefined) continue
    const { ask = 0, failure, sinceMs, approval } = waiting
    const tell = async (
      event: NonNullable<Announcement['event']>,
      name: string,
      text: string,
    ): Promise<void> => {
      if (events.includes(event))
        await announce(
          session,
          { event, name: `ask/${ask}/${name}`, step: failure.step, text },
          `notify: ${event}`,
        )
    }
    if (approval?.window?.isPause) {
      await announcePause(session, waiting)
      continue
    }
    const isOver = (): boolean => session.waiting?.ask !== ask || session.cancelRequested
    const summary = rowText(
      `WAITING FOR ${questionView(waiting).waitsFor.toUpperCase()}: ${failure.summary}. See User Metadata.`,
    )
    session.announcing++
    const sent = [tell('waiting', 'waiting', waitText(session, waiting))]
    for (
      let number = 1;
      !(await condition(isOver, reminderPauseMs(remindAfterMs, number, approval?.remindMs), { summary }));
      number++
    )
      if (!expiresNow(waiting))
        sent.push(tell('reminder', `reminder/${number}`, waitText(session, waiting, Date.now() - sinceMs)))
    void Promise.all(sent)
      .then(() =>
        tell('answered', 'answered', `${nameOf(session)} is no longer waiting at “${failure.summary}”.`),
      )
      .finally(() => session.announcing--)
    await condition(() => session.waiting?.ask !== ask)
  }
}

/** A pause for a maintenance window needs nobody, so it neither pages nor reminds. */
async function announcePause(session: RunSession, { ask, approval, failure }: Waiting): Promise<void> {
  if (session.loaded?.announces?.events.includes('step')) {
    const text = `${nameOf(session)}: ${approval?.message}`
    session.announcing++
    void announce(session, { name: `ask/${ask}/paused`, step: failure.step, text }, 'notify: paused').finally(
      () => session.announcing--,
    )
  }
  await condition(() => session.waiting?.ask !== ask)
}

function waitText(session: RunSession, waiting: Waiting, waitedMs?: number): string {
  const { how, choices } = questionView(waiting)
  const { identity, startedBy, loaded } = session
  const command = `quorate ${waiting.approval?.window ? 'approve' : choices[0]?.kind} ${identity.id} --ask ${waiting.ask}`
  const inConsole = loaded?.consoleUrl === undefined ? '' : `${loaded.consoleUrl} or `
  return [
    `${nameOf(session)} ${notificationText(waiting, waitedMs)}`,
    `${how} Started by ${identityText(startedBy)}.`,
    `To answer: ${waiting.approval?.window ? `${command} ${emergencyFlags}` : inConsole + command}`,
  ].join('\n')
}

/** Tells the subscribers of `step` what a scheduled run does at its time. */
export async function announceStart(session: RunSession, what: string, name = 'start'): Promise<void> {
  if (session.loaded?.announces?.events.includes('step') !== true) return
  const text = `${nameOf(session)} ${what} Scheduled by ${identityText(session.startedBy)}.`
  await announce(session, { name: `scheduled/${name}`, step: '', text }, `notify: ${name}`)
}

/** True if a question's `remind` time coincides with its expiry. */
const expiresNow = ({ approval }: Waiting): boolean =>
  approval?.remindMs !== undefined && Date.now() >= (approval.expiresMs ?? Infinity)

/** Runs `work` and sends a notification with the outcome. Any error becomes the failure that ends the run. */
export async function withEndAnnounced(
  session: RunSession,
  work: () => Promise<RunResult>,
): Promise<RunResult> {
  try {
    const result = await work()
    if (session.loaded?.announces?.events.includes('done') === true)
      await announceEnd(session, 'done', result.warnings?.join(' ') ?? '', result.outputs)
    return result
  } catch (error) {
    const end = asEndFailure(error)
    if (!(end instanceof ApplicationFailure || end instanceof CancelledFailure)) throw end
    // A run that failed to load does not know which events the channels subscribe to.
    if (
      session.loaded
        ? session.loaded.announces !== undefined && !session.loaded.isFence
        : hasChange('announce-a-refused-start')
    ) {
      if (!session.hasEnded)
        session.ended(end instanceof CancelledFailure ? 'cancelled' : 'failed', end.message)
      await announceEnd(session, 'failed', session.outcome ?? end.message)
    }
    throw end
  }
}

function announceEnd(
  session: RunSession,
  event: 'done' | 'failed',
  message: string,
  outputs: Values = {},
): Promise<void> {
  const { figures, requester, startedMs } = session
  const outcome = event === 'done' ? 'done' : phaseWords(session.phase)
  const head = `${nameOf(session)}: ${outcome} after ${elapsed(Date.now() - startedMs)}${requester && `, started by ${identityText(session.startedBy)}`}.`
  const { lead, todo } = resultView(outputs, figures.recovery)
  const text = [`${head} ${message}`.trim(), ...[...lead, ...todoLines(todo)].map(lineText)].join('\n')
  return announce(
    session,
    { event, name: 'end', step: '', text },
    event === 'done' ? 'notify: done' : message,
  )
}
