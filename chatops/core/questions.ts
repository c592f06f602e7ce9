import { readEvidence } from '../../client/query.ts'
import type { RunSnapshot } from '../../client/run.ts'
import type { DecisionEntry } from '../../workflows/contract/evidence-entry.ts'
import { messageOf } from '../../dsl/util/text.ts'
import type { PostedQuestion } from './collections.ts'
import type { Urgency } from './pacer.ts'
import type { GatewayParts } from './gateway-parts.ts'
import { type ChatPlace, isHere, isSamePlace, placeKey } from './platform.ts'
import { findDeciders } from './mentions.ts'
import { reminderPauseMs } from '../../dsl/policy/reminders.ts'
import { elapsed } from '../../dsl/util/duration.ts'
import { answeredMessage, questionMessage, questionTitle } from '../message/question-message.ts'
import { questionView } from '../../views/run/question.ts'
import { downLines } from '../../views/run/headline.ts'
import { text } from '../../views/run/lines.ts'

/** The state of a thread's questions, while its run is followed. */
interface ThreadQuestions {
  /** The edits that are adding answers to questions, by the questions' keys. */
  readonly closing: Map<string, Promise<void>>
  readonly urgency: Urgency
}

/** Shows a run's current question, and begins to close its earlier ones. */
export async function updateQuestions(
  gateway: GatewayParts,
  run: RunSnapshot,
  place: ChatPlace,
  { closing, urgency }: ThreadQuestions,
): Promise<void> {
  const { status, id, open } = run
  // No worker is responding, so the question may still be open.
  if (status === undefined && open) return
  const ask = open ? status?.view.waiting?.ask : undefined
  for (const { key, value } of gateway.questions.all()) {
    if (value.run !== id || value.ask === ask || !isSamePlace(value.place, place) || closing.has(key))
      continue
    const failed = (error: unknown) => {
      if (!gateway.signal.aborted) gateway.log(`Could not close a question of ${id}: ${messageOf(error)}`)
    }
    closing.set(key, closeQuestion(gateway, key, value).catch(failed))
  }
  if (ask === undefined) return
  await showQuestion(gateway, run, place, '', urgency)
  await remind(gateway, run, place)
}

export const isAskedIn = ({ questions, messenger }: GatewayParts, here: ChatPlace): boolean =>
  questions.all().some(({ value }) => isHere(messenger.locate(value.place), here))

const keyOf = ({ id, status }: RunSnapshot, place: ChatPlace): string =>
  `${id}/ask/${status?.view.waiting?.ask ?? 0}/${placeKey(place)}`

/** Mentions the eligible approvers again, on the same schedule as the reminders that the workers send. */
async function remind(gateway: GatewayParts, run: RunSnapshot, place: ChatPlace): Promise<void> {
  const { messenger, platformStore, questions, remindAfterMs } = gateway
  const key = keyOf(run, place)
  const { shownMs = Date.now(), title = '' } = questions.get(key) ?? {}
  const { remindMs } = run.status?.view.waiting?.approval ?? {}
  let [due, waitedMs] = [0, 0]
  while (shownMs + waitedMs + reminderPauseMs(remindAfterMs, due + 1, remindMs) <= Date.now())
    waitedMs += reminderPauseMs(remindAfterMs, ++due, remindMs)
  if (due === 0 || typeof platformStore.posted(`${key}/${due}`) === 'object') return
  const lines = [...downLines(run.down), text(`Still waiting after ${elapsed(waitedMs)}: ${title}`)]
  const mention = await findDeciders(gateway, run)
  await messenger.post(`${key}/${due}`, place, { lines, mention }, 'news')
}

/** Posts a run's current question. Passing a new `occasion` reposts the question. */
export async function showQuestion(
  gateway: GatewayParts,
  run: RunSnapshot,
  place: ChatPlace,
  occasion: string,
  urgency: Urgency = 'answer',
): Promise<void> {
  const { platformStore, questions, messenger } = gateway
  const { id, status } = run
  const waiting = status?.view.waiting
  if (status === undefined || waiting === undefined) return
  const { ask = 0, failure } = waiting
  const key = `${keyOf(run, place)}${occasion}`
  const message = questionMessage(waiting, id, run.consoleLink, run.down)
  const posted = platformStore.posted(key)
  if (typeof posted === 'object') return messenger.showChoices(place, posted.id, message.choices, urgency)
  // Store the question before posting it, so that it can be answered even if the gateway is killed in between.
  questions.put(key, {
    run: id,
    step: failure.step,
    ask,
    hash: status.run.hash,
    place,
    shownMs: Date.now(),
    title: questionTitle(waiting),
    asked: questionView(waiting).lead,
  })
  if (occasion !== '') await messenger.post(key, place, message)
  else await messenger.post(key, place, { ...message, mention: await findDeciders(gateway, run) }, urgency)
}

const CLOSED_KEPT_MS = 7 * 86_400_000

/** Adds the answers to the message of a question that the run is no longer asking. */
async function closeQuestion(
  { platformStore, questions, closedQuestions, messenger, connection }: GatewayParts,
  key: string,
  question: PostedQuestion,
): Promise<void> {
  const { run, ask, title, asked = [], place } = question
  const untilMs = Date.now() + CLOSED_KEPT_MS
  // A question is closed only once, so wait for a busy worker rather than leave out the answer.
  const evidence = await readEvidence(connection, run, 15_000)
  const answers = evidence?.entries.filter(
    (entry): entry is DecisionEntry & typeof entry =>
      entry.kind === 'decision' && entry.outcome === 'accepted' && entry.ask === ask,
  )
  const [message, answered] = [platformStore.posted(key), answeredMessage(title, asked, answers)]
  if (typeof message === 'object') {
    if (place.topic !== undefined && messenger.locate(place).thread === message.id)
      platformStore.kept('root').put(message.id, answered.lines, untilMs)
    // A decision from this room has been acknowledged already. For any other, this edit is the acknowledgement.
    const isElsewhere = answers?.some(({ door }) => !door.startsWith('chat:'))
    await messenger.edit(place, message.id, answered, isElsewhere ? 'answer' : 'news')
  }
  closedQuestions.put(key, question, untilMs)
  questions.drop(key)
}
