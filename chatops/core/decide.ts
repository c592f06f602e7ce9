import { abilitiesFor, chatTargetOf } from '../../dsl/policy/chat-policy.ts'
import { createHash } from 'node:crypto'
import { withIdentity } from '../../client/connection.ts'
import { cancelRun, decide } from '../../client/decide.ts'
import { Rejected } from '../../client/errors.ts'
import { describeRun, findRun, type RunSnapshot } from '../../client/run.ts'
import type { Ability } from '../../dsl/policy/rules.ts'
import type { DecisionName } from '../../dsl/policy/decision-names.ts'
import { defined } from '../../dsl/util/json.ts'
import type { UpdateArgument } from '../../workflows/contract/run-api.ts'
import { acknowledge, type Caller, checkAllowed, recordRefusal, refuse, reply } from './caller.ts'
import type { PostedQuestion } from './collections.ts'
import type { ChatCommand } from '../message/grammar.ts'
import type { ChoiceWord } from '../message/message.ts'
import { answeredMessage } from '../message/question-message.ts'
import { showQuestion } from './questions.ts'

type DecideCommand = Extract<ChatCommand, { readonly kind: 'decide' }>

/** Handles a click on a question. The decision applies to that question only. */
export async function decideByClick(
  caller: Caller,
  decision: Exclude<ChoiceWord, 'yes' | 'no'>,
  message: string,
): Promise<void> {
  const key = caller.platformStore.keyOf(message)
  const question =
    key === undefined ? undefined : (caller.questions.get(key) ?? caller.closedQuestions.get(key))
  if (question === undefined && caller.offers.get(key ?? '') !== undefined) {
    await reply(caller, 'This is a plan. Answer "yes" or "no". Nothing was started.')
    return
  }
  if (question === undefined) return refuse(caller, 'This question is closed. No decision was made.')
  const run = await findAllowedRun(caller, 'decide', question.run)
  if (run !== undefined) await answerQuestion(caller, { run, decision, argument: {} }, question)
}

/**
 * Interprets a single word after `answer`. If the word names a run with an open question, that question is answered
 * with its default. Otherwise the word is the value.
 */
function runAndValue({ questions }: Caller, { run, value }: DecideCommand) {
  const isRun = run === undefined && questions.all().some((one) => `-${one.value.run}`.endsWith(`-${value}`))
  return isRun ? { run: value, value: undefined } : { run, value }
}

/** Handles a typed decision. It applies to the question most recently shown in the room. */
export async function decideByCommand(caller: Caller, command: DecideCommand): Promise<void> {
  const { decision, comment, typed, ask } = command
  const { run: named, value } = runAndValue(caller, command)
  const run = await findAllowedRun(caller, 'decide', named)
  if (run === undefined) return
  const argument = defined({ comment: comment || undefined, typed, value, ask })
  if (decision === 'pause' || decision === 'resume') return send(caller, { run, decision, argument })
  // An answer that comes late is told the first. An attempt to stop a run is no such answer.
  const isLate = !run.status?.view.waiting && decision !== 'abort' && decision !== 'rollback'
  const shown = [...(isLate ? caller.closedQuestions.all() : []), ...caller.questions.all()]
    // A question may still be queued for posting.
    .filter(({ key }) => caller.platformStore.posted(key) !== undefined)
    .findLast(({ value }) => value.run === run.id && value.place.room === caller.event.place.room)
  await answerQuestion(caller, { run, decision, argument }, shown?.value)
}

export async function cancel(caller: Caller, named: string | undefined): Promise<void> {
  const { event, operator, account } = caller
  const run = await findAllowedRun(caller, 'decide', named)
  if (run === undefined) return
  if (named === undefined && caller.follower.runIn(event.place) === undefined && run.by !== operator)
    throw new Rejected(
      `The only active run is ${run.id}, started by ${run.by ?? 'someone else'}. To cancel it, say \`@quorate cancel ${run.id}\`. Nothing was changed.`,
    )
  const identity = `${operator} (${account})`
  const { hadEnded } = await cancelRun(withIdentity(caller.connection, identity), run.id, operator)
  if (hadEnded) throw new Rejected(`${run.id} had already ended.`)
  caller.log(`${identity} cancelled ${run.id}`)
  caller.follower.attend(run.id)
  await acknowledge(caller, `${run.id} will stop before its next step. Completed steps will not be undone.`)
}

/**
 * Finds the named run, falling back to the thread's run and then to the only active run. Refuses the event and returns
 * undefined if the caller lacks permission on the run's cluster.
 */
export async function findAllowedRun(
  caller: Caller,
  ability: Ability,
  named: string | undefined,
): Promise<RunSnapshot | undefined> {
  const { connection, follower } = caller
  const id = await findRun(connection, named ?? follower.runIn(caller.event.place))
  const run = await describeRun(connection, id)
  const needed = ability === 'decide' && run.status?.view.waiting?.approval?.request ? 'run' : ability
  return (await checkAllowed(caller, needed, chatTargetOf(run))) ? run : undefined
}

interface Decision {
  readonly run: RunSnapshot
  readonly decision: DecisionName
  readonly argument: UpdateArgument
}

/**
 * Sends a decision on a question. If the question has not been shown in the room, or was shown too long ago, posts the
 * question instead, and the caller must decide again.
 */
async function answerQuestion(
  caller: Caller,
  { run, decision, argument }: Decision,
  question: PostedQuestion | undefined,
): Promise<void> {
  const { event } = caller
  const { waiting } = run.status?.view ?? {}
  for (const ability of abilitiesFor(run.runbook, decision, waiting?.approval?.request))
    if (!(await checkAllowed(caller, ability, chatTargetOf(run)))) return
  if (question !== undefined && event.atMs - question.shownMs <= caller.answerWithinMs) {
    const { step, ask, hash } = question
    // A button is tied to one question. A repeated text message, however, would answer the most recently shown
    // question.
    const shown = event.kind === 'text' && waiting?.needsAsk ? {} : { ask }
    const covers = waiting?.covers && { covers: waiting.covers }
    const bound = { ...shown, ...argument, step, hash, ...covers }
    return send(caller, { run, decision, argument: bound }, question)
  }
  if (waiting === undefined) throw new Rejected(whyNoQuestion(run))
  const why =
    question === undefined
      ? 'The question has not been shown in this room yet'
      : 'The question was shown too long ago'
  await refuse(caller, `${why}. Review it below, then answer again. No decision was made.`)
  const place = event.place.thread === undefined ? (question?.place ?? event.place) : event.place
  await showQuestion(caller, run, place, `/${event.id}`)
}

function whyNoQuestion({ id, open, status }: RunSnapshot): string {
  if (!open) return `${id} has already finished, so there is nothing to decide.`
  return status === undefined
    ? `No worker is responding for ${id}. Try again once a worker is running. No decision was made.`
    : `${id} is not waiting for a decision. Your answer was ignored.`
}

async function send(
  caller: Caller,
  { run, decision, argument }: Decision,
  question?: PostedQuestion,
): Promise<void> {
  const { connection, key, platform, messenger, follower, metrics, event, operator, account } = caller
  // The ID is derived from the event, so a redelivered event cannot decide twice.
  const updateId = createHash('sha256').update(`${platform.name} ${event.id}`).digest('hex').slice(0, 32)
  const signed = { ...argument, by: operator, door: `chat:${platform.name}` }
  try {
    const answer = await decide(withIdentity(connection, account), run.id, decision, signed, {
      keys: { ...connection.keys?.(), key },
      updateId,
    })
    if (!answer.first) metrics.decided(decision, 'accepted')
    follower.attend(run.id)
    const { people = 1 } = run.status?.view.waiting?.approval ?? {}
    if (event.kind === 'choice' && question && people === 1 && !answer.first) {
      // The follower makes the same edit when it sees the answer, but that takes a poll and a query.
      const decided = { decision, by: operator, door: signed.door, comment: '', signer: key.signer }
      const answered = answeredMessage(question.title, question.asked ?? [], [decided])
      await messenger.edit(event.place, event.message, answered, 'decision')
    } else
      await acknowledge(
        caller,
        `${answer.brief ?? answer.message}${event.place.thread === undefined ? ` (${run.id})` : ''}`,
      )
  } catch (error) {
    if (!(error instanceof Rejected)) throw error
    metrics.decided(decision, 'refused')
    recordRefusal(caller, error.message)
    await acknowledge(caller, `⛔ ${operator}: ${error.message}`)
  }
}
