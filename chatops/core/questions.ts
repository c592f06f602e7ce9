import { readEvidence } from '../../client/query.ts'
import type { RunSnapshot } from '../../client/run.ts'
import type { DecisionEntry } from '../../workflows/contract/evidence-entry.ts'
import type { GatewayParts } from './gateway-parts.ts'
import { type ChatPlace, isHere, isSamePlace, placeKey } from './platform.ts'
import { findDeciders } from './mentions.ts'
import { reminderPauseMs } from '../../dsl/policy/reminders.ts'
import { elapsed } from '../../dsl/util/duration.ts'
import { answeredMessage, questionMessage, questionTitle } from '../message/question-message.ts'
import { questionView } from '../../views/run/question.ts'
import { downLines } from '../../views/run/headline.ts'
import { text } from '../../views/run/lines.ts'

/** Shows a run's current question and closes its earlier ones. */
export async function updateQuestions(
  gateway: GatewayParts,
  run: RunSnapshot,
  place: ChatPlace,
): Promise<void> {
  const { status, id, open } = run
  // No worker is responding, so the question may still be open.
  if (status === undefined && open) return
  const ask = open ? status?.view.waiting?.ask : undefined
  await closeOthers(gateway, id, ask, place)
  if (ask === undefined) return
  await showQuestion(gateway, run, place)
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
  occasion = '',
): Promise<void> {
  const { platformStore, questions, messenger } = gateway
  const { id, status } = run
  const waiting = status?.view.waiting
  if (status === undefined || waiting === undefined) return
  const { ask = 0, failure } = waiting
  const key = `${keyOf(run, place)}${occasion}`
  const message = questionMessage(waiting, id, run.consoleLink, run.down)
  const posted = platformStore.posted(key)
  if (typeof posted === 'object') return messenger.showChoices(place, posted.id, message.choices)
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
  else await messenger.post(key, place, { ...message, mention: await findDeciders(gateway, run) }, 'news')
}

/** Closes the questions that the run is no longer asking, adding the answers to their messages. */
async function closeOthers(
  { platformStore, questions, messenger, connection }: GatewayParts,
  run: string,
  current: number | undefined,
  place: ChatPlace,
): Promise<void> {
  const closed = questions
    .all()
    .filter(({ value }) => value.run === run && value.ask !== current && isSamePlace(value.place, place))
  if (closed.length === 0) return
  // A question is closed only once, so wait for a busy worker rather than leave out the answer.
  const evidence = await readEvidence(connection, run, 15_000)
  const decisions = evidence?.entries.filter(
    (entry): entry is DecisionEntry & typeof entry =>
      entry.kind === 'decision' && entry.outcome === 'accepted',
  )
  for (const { key, value } of closed) {
    const message = platformStore.posted(key)
    const answers = decisions?.filter(({ ask }) => ask === value.ask)
    const answered = answeredMessage(value.title, value.asked ?? [], answers)
    if (typeof message === 'object') {
      if (place.topic !== undefined && messenger.locate(place).thread === message.id)
        platformStore.kept('root').put(message.id, answered.lines, Date.now() + 7 * 86_400_000)
      await messenger.edit(value.place, message.id, answered, 'news')
    }
    questions.drop(key)
  }
}
