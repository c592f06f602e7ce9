import { withIdentity } from '../../client/connection.ts'
import { planText, readPlan } from '../../client/plan-file.ts'
import { planRun } from '../../client/plan-run.ts'
import { startRun } from '../../client/start-run.ts'
import { render } from '../../dsl/expression/expression.ts'
import { describeRun } from '../../client/run.ts'
import { defined } from '../../dsl/util/json.ts'
import { lenderOf } from '../../views/run/plan.ts'
import { chatTargetOf, outsideClusters } from '../../dsl/policy/chat-policy.ts'
import type { Json, Program } from '../../dsl/program/program.ts'
import { type Caller, checkAllowed, refuse, reply } from './caller.ts'
import type { PlanOffer, RunRequest } from './collections.ts'
import { isAskedIn } from './questions.ts'
import { plainMessage } from '../message/message.ts'
import { planMessage } from '../message/plan-message.ts'
import { messageOf } from '../../dsl/util/text.ts'
import { text } from '../../views/run/lines.ts'

/** Plans a request and shows the plan. If the plan can be run, asks for confirmation with "yes" or "no". */
export async function offerPlan(
  caller: Caller,
  request: RunRequest,
  cluster: string | undefined,
): Promise<void> {
  const { offers, messenger, connection, answerWithinMs, event } = caller
  const { runbook, inputs, by, place, at } = request
  const key = `${event.id}/plan`
  const id = await messenger.post(key, place, plainMessage(`⏳ Planning ${runbook} …`))
  const before = offers.get(key)
  if (before !== undefined)
    return before.answered === undefined ? messenger.edit(place, id, before.shown) : undefined
  try {
    const plan = await planRun(connection, { runbook, inputs, by, cluster, at })
    const under = at === undefined ? lenderOf(plan)?.run : undefined
    const isFree = plan.lockedBy === undefined || at !== undefined || under !== undefined
    const offered = request.kind === 'run' && plan.verdict.kind === 'ready' && isFree
    const shown = planMessage(plan, offered ? by : undefined, at)
    if (offered) {
      const { pin } = readPlan(planText(plan), 'The plan')
      const { given, hash } = plan
      offers.put(
        key,
        { wish: request, shown, given, hash, plan: pin, ...defined({ under }) },
        Date.now() + answerWithinMs,
      )
    }
    await messenger.edit(place, id, shown)
  } catch (error) {
    if (caller.signal.aborted) throw error
    const failure = `❌ Could not plan ${runbook}: ${messageOf(error)}\nNothing was started.`
    await messenger.edit(place, id, plainMessage(failure))
  }
}

/**
 * Answers a plan. A click answers the clicked plan. A typed reply answers the caller's latest plan in this room or
 * thread.
 */
export async function answerOffer(caller: Caller, yes: boolean, message?: string): Promise<void> {
  const { platformStore, offers, messenger, answerWithinMs, event, operator } = caller
  const untilMs = Date.now() + answerWithinMs
  const key = message === undefined ? findOffer(caller) : platformStore.keyOf(message)
  const offer = key === undefined ? undefined : offers.get(key)
  const posted = key === undefined ? undefined : platformStore.posted(key)
  if (key === undefined || offer === undefined || typeof posted !== 'object') {
    const why = isAskedIn(caller, event.place)
      ? 'A run is waiting for a decision here. Reply with one of its choices, such as "approve" or "reject". No decision was made.'
      : 'You have no plan awaiting confirmation here. If your plan has expired, request it again. Nothing was started.'
    await reply(caller, why)
    return
  }
  const { wish: request, answered = event.id } = offer
  if (answered !== event.id) {
    await reply(caller, 'This plan has already been answered. Nothing new was started.')
    return
  }
  if (request.by !== operator) {
    const why = `Only ${request.by}, who requested this plan, can answer it. Nothing was started.`
    return refuse(caller, why)
  }
  // Replace the last line, which is the confirmation prompt.
  const withAnswer = (said: string) => ({ lines: [...offer.shown.lines.slice(0, -1), text(said)] })
  if (!yes) {
    offers.put(key, { ...offer, answered }, untilMs)
    return messenger.edit(
      request.place,
      posted.id,
      withAnswer(`Not started: ${operator} declined.`),
      'decision',
    )
  }
  const program = (await caller.files.programs()).get(request.runbook)
  const clusters = program === undefined ? [] : clustersOf(program, offer.given)
  if (!(await checkAllowed(caller, 'run', { runbook: request.runbook, clusters }))) return
  const lender = offer.under && (await describeRun(caller.connection, offer.under))
  if (lender && !(await checkAllowed(caller, 'decide', chatTargetOf(lender)))) return
  offers.put(key, { ...offer, answered }, untilMs)
  const place = { room: request.place.room, thread: request.place.thread ?? posted.id }
  const starting = plainMessage(
    `⏳ ${request.at === undefined ? 'Starting' : 'Scheduling'} ${request.runbook} …`,
  )
  const status = await messenger.post(`${key}/status`, place, starting, 'decision')
  await startAndFollow(caller, { request: { ...request, place }, key, status, offer })
  // Not awaited, so that it does not delay the user's next command.
  messenger
    .edit(request.place, posted.id, withAnswer(`→ Confirmed by ${operator}.`), 'news')
    .catch(() => undefined)
}

export const findOffer = ({ platformStore, offers, operator, event }: Caller): string | undefined =>
  offers.all().findLast(({ key, value: { wish: request, answered = event.id } }) => {
    const posted = platformStore.posted(key)
    const thread = request.place.thread ?? (typeof posted === 'object' ? posted.id : undefined)
    const isHere = event.place.thread === undefined || event.place.thread === thread
    return (
      answered === event.id && request.by === operator && request.place.room === event.place.room && isHere
    )
  })?.key

/**
 * Returns the clusters that a run with these inputs affects: the cluster that it locks and any that its inputs specify.
 * Appends `outsideClusters` if the runbook declares no cluster but takes a lock or makes changes.
 */
export function clustersOf(
  { cluster, lock, effect, inputs: specs }: Program,
  inputs: Readonly<Record<string, Json>>,
): readonly string[] {
  const locked = cluster === undefined ? null : render(cluster, { inputs, vars: {}, steps: {} })
  const given = Object.entries(specs).map(([name, { type }]) => (type === 'cluster' ? inputs[name] : null))
  return [
    ...new Set([locked, ...given].flatMap((name) => (typeof name === 'string' && name !== '' ? [name] : []))),
    ...(cluster === undefined && (lock !== undefined || effect !== 'read') ? [outsideClusters] : []),
  ]
}

interface Start {
  readonly request: RunRequest
  /** Idempotency key: reusing it does not start a second run. */
  readonly key: string
  /** The ID of the run's status message. */
  readonly status: string
  /** The plan that the run executes. Only a read-only run starts without one. */
  readonly offer?: PlanOffer
}

export async function startAndFollow(caller: Caller, { request, key, status, offer }: Start): Promise<void> {
  const { connection, follower, platform } = caller
  const { runbook, by, reason, place, account, at } = request
  const inputs = offer?.given ?? request.inputs
  const { cluster } = inputs
  const start = startRun(withIdentity(connection, account), {
    runbook,
    inputs,
    by,
    watch: true,
    key: `${platform.name} ${key}`,
    ...(typeof cluster === 'string' ? { cluster } : {}),
    reason,
    at,
    ...(offer !== undefined && { hash: offer.hash, plan: offer.plan, under: offer.under }),
  })
  await follower.followStarted(start, {
    status,
    place: { room: place.room, thread: place.thread ?? status },
    account: account.slice(platform.name.length + 1),
    ...(offer === undefined && at === undefined && { looks: true }),
  })
}
