import { abilitiesFor, chatTargetOf } from '../../dsl/policy/chat-policy.ts'
import { createHash } from 'node:crypto'
import { withIdentity } from '../../client/connection.ts'
import { cancelRun, decide } from '../../client/decide.ts'
import { Rejected } from '../../client/errors.ts'
import { describeRun, findRun, type RunSnapshot } from '../../client/run.ts'
import type { Ability } from '../../dsl/policy/rules.ts'
import type { DecisionName } from '../../dsl/policy/decision-names.ts'
import type { UpdateArgument } from '../../workflows/contract/run-api.ts'
import { type Caller, checkAllowed, recordRefusal, refuse, reply } from './caller.ts'
import type { PostedQuestion } from './collections.ts'
import type { Gateway } from './gateway-parts.ts'
import type { ChatCommand } from '../message/grammar.ts'
import type { ChoiceWord } from '../message/message.ts'
import { showQuestion } from './questions.ts'

/** Decides by a click on a question. The decision counts for that question only. */
export async function decideByClick(
  gateway: Gateway,
  caller: Caller,
  decision: Exclude<ChoiceWord, 'yes' | 'no'>,
  message: string,
): Promise<void> {
  const key = gateway.platformStore.keyOf(message)
  const question = key === undefined ? undefined : gateway.questions.get(key)
  if (question === undefined && gateway.offers.get(key ?? '') !== undefined)
    return void (await reply(
      gateway,
      caller.event,
      'This is a plan. Its answers are "yes" and "no". Nothing was started.',
    ))
  if (question === undefined)
    return refuse(gateway, caller.event, 'This question is closed. Nothing was decided.')
  const run = await findAllowedRun(gateway, caller, 'decide', question.run)
  if (run !== undefined) await answerQuestion(gateway, caller, { run, decision, argument: {} }, question)
}

/** The only word after `answer` is a value, unless it names a run that asks. That one takes its default. */
function runAndValue(
  { questions }: Gateway,
  { run, value }: Extract<ChatCommand, { readonly kind: 'decide' }>,
) {
  const isRun = run === undefined && questions.all().some((one) => `-${one.value.run}`.endsWith(`-${value}`))
  return isRun ? { run: value, value: undefined } : { run, value }
}

/** Decides by a command, about the question that the room was shown last. */
export async function decideByCommand(
  gateway: Gateway,
  caller: Caller,
  command: Extract<ChatCommand, { readonly kind: 'decide' }>,
): Promise<void> {
  const { decision, comment, typed, ask } = command
  const { run: named, value } = runAndValue(gateway, command)
  const run = await findAllowedRun(gateway, caller, 'decide', named)
  if (run === undefined) return
  const argument = {
    ...(comment === '' ? {} : { comment }),
    ...(typed !== undefined && { typed }),
    ...(value !== undefined && { value }),
    ...(ask !== undefined && { ask }),
  }
  if (decision === 'pause' || decision === 'resume') return send(gateway, caller, { run, decision, argument })
  const shown = gateway.questions
    .all()
    // A question may still wait for its turn to be posted.
    .filter(({ key }) => gateway.platformStore.posted(key) !== undefined)
    .findLast(({ value }) => value.run === run.id && value.place.room === caller.event.place.room)
  await answerQuestion(gateway, caller, { run, decision, argument }, shown?.value)
}

export async function cancel(gateway: Gateway, caller: Caller, named: string | undefined): Promise<void> {
  const run = await findAllowedRun(gateway, caller, 'decide', named)
  if (run === undefined) return
  if (
    named === undefined &&
    gateway.follower.runIn(caller.event.place) === undefined &&
    run.by !== caller.operator
  )
    throw new Rejected(
      `The only open run is ${run.id}, of ${run.by ?? 'somebody else'}. To cancel it, say "cancel ${run.id}". Nothing was done.`,
    )
  await cancelRun(
    withIdentity(gateway.connection, `${caller.operator} (${caller.account})`),
    run.id,
    caller.operator,
  )
  gateway.log(`${caller.operator} (${caller.account}) cancelled ${run.id}`)
  await reply(gateway, caller.event, `${run.id} ends before its next step. Completed steps stay.`)
}

/**
 * Finds the run with this name, else the run of the thread, else the only open run. Refuses the event and returns
 * undefined when the caller may not do this on the run's cluster.
 */
export async function findAllowedRun(
  gateway: Gateway,
  caller: Caller,
  ability: Ability,
  named: string | undefined,
): Promise<RunSnapshot | undefined> {
  const { connection, follower } = gateway
  const run = await describeRun(
    connection,
    await findRun(connection, named ?? follower.runIn(caller.event.place)),
  )
  const needed = ability === 'decide' && run.status?.view.waiting?.approval?.request ? 'run' : ability
  return (await checkAllowed(gateway, caller, needed, chatTargetOf(run))) ? run : undefined
}

interface Decision {
  readonly run: RunSnapshot
  readonly decision: DecisionName
  readonly argument: UpdateArgument
}

/**
 * Sends a decision about a question. If the room has not seen the question, or saw it too long ago, shows it instead,
 * and the caller has to decide again.
 */
async function answerQuestion(
  gateway: Gateway,
  caller: Caller,
  { run, decision, argument }: Decision,
  question: PostedQuestion | undefined,
): Promise<void> {
  const { event } = caller
  const { waiting } = run.status?.view ?? {}
  for (const ability of abilitiesFor(run.runbook, decision, waiting?.approval?.request))
    if (!(await checkAllowed(gateway, caller, ability, chatTargetOf(run)))) return
  if (question !== undefined && event.atMs - question.shownMs <= gateway.answerWithinMs) {
    const { step, ask, hash } = question
    // A button belongs to one question. A repeated message would answer the one that was shown last.
    const shown = event.kind === 'text' && waiting?.needsAsk ? {} : { ask }
    const covers = waiting?.covers && { covers: waiting.covers }
    return send(gateway, caller, {
      run,
      decision,
      argument: { ...shown, ...argument, step, hash, ...covers },
    })
  }
  if (waiting === undefined) throw new Rejected(whyNoQuestion(run))
  const why =
    question === undefined ? 'This room has not seen the question yet' : 'The question was shown too long ago'
  await refuse(gateway, event, `${why}: review it below, then decide. Nothing was decided.`)
  const place = event.place.thread === undefined ? (question?.place ?? event.place) : event.place
  await showQuestion(gateway, run, place, `/${event.id}`)
}

function whyNoQuestion({ id, open, status }: RunSnapshot): string {
  if (!open) return `${id} has ended: there is nothing to decide any more.`
  return status === undefined
    ? `No worker answers for ${id}: decide again once a worker runs. Nothing was decided.`
    : `${id} does not wait for a decision now. Nothing was decided.`
}

async function send(gateway: Gateway, caller: Caller, { run, decision, argument }: Decision): Promise<void> {
  const { connection, key, platform, metrics } = gateway
  const { event, operator, account } = caller
  // The id comes from the event, so a repeated event does not decide twice.
  const updateId = createHash('sha256').update(`${platform.name} ${event.id}`).digest('hex').slice(0, 32)
  const signed = { ...argument, by: operator, door: `chat:${platform.name}` }
  try {
    const answer = await decide(withIdentity(connection, account), run.id, decision, signed, {
      sign: key,
      updateId,
    })
    metrics.decided(decision, 'accepted')
    // The question itself shows who clicked, except while more people are needed.
    if (event.kind === 'text' || answer.missing !== undefined)
      await reply(
        gateway,
        event,
        `${answer.brief ?? answer.message}${event.place.thread === undefined ? ` (${run.id})` : ''}`,
      )
  } catch (error) {
    if (!(error instanceof Rejected)) throw error
    metrics.decided(decision, 'refused')
    recordRefusal(gateway, event, error.message)
    await reply(gateway, event, `⛔ ${operator}: ${error.message}`)
  }
}
