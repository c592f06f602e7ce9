import type { PreconditionSpec } from '../../../dsl/program/action-spec.ts'
import { canonicalText } from '../../../dsl/util/canonical.ts'
import type { RunIdentity, UnmetPrecondition } from '../../../workflows/contract/ports.ts'
import type { UpcomingChange } from '../../../workflows/contract/preflight.ts'
import type { Action, ActionContext } from '../action/action.ts'
import type { Environment } from '../action/environment.ts'
import { allOf, type Answer, no, unknown, yes } from '../../common/answer.ts'
import { ActionError, InputError, RefusedError } from '../../common/failure.ts'
import { withinTime } from '../../common/within-time.ts'
import { classifyError } from './execute.ts'
import { checkableNow, earlierChanges, isTouchedBy } from './preflight-order.ts'
import { createReadingContext } from './reading-context.ts'
import type { SharedReads } from './shared-reads.ts'
import { outageIn } from '../../../dsl/util/outage.ts'

export interface Preflight {
  readonly run: RunIdentity
  readonly catalogue: ReadonlyMap<string, Action>
  readonly environment: Environment
  readonly signal: AbortSignal
  /** Also check optional changes. */
  readonly optionalToo: boolean
}

/** Preflight state with caches, because many steps share a precondition and many preconditions send the same query. */
interface Checking extends Preflight {
  readonly answers: Map<string, Promise<Answer>>
  readonly reads: SharedReads
}

const checkMs = 120_000
/** sshd allows ten sessions per connection (MaxSessions in sshd_config(5)). */
const changesAtOnce = 6

/** Evaluates the preconditions of all of a run's changes up front. Returns the changes that would be refused. */
export async function findUnmetPreconditions(
  changes: readonly UpcomingChange[],
  preflight: Preflight,
): Promise<readonly UnmetPrecondition[]> {
  const checking: Checking = { ...preflight, answers: new Map(), reads: new Map() }
  const unmet: (UnmetPrecondition | undefined)[] = []
  const waiting = [...changes.entries()].filter(([, { optional }]) => preflight.optionalToo || !optional)
  const earlier = earlierChanges(changes)
  const left = waiting.values()
  const work = async (): Promise<void> => {
    for (const [index, change] of left) {
      const answer = await checkChange(change, earlier(index), checking)
      const { step, summary, optional } = change
      if (answer.is !== 'yes')
        unmet[index] = { step, summary, optional, why: answer.why, ...(answer.code && { code: answer.code }) }
    }
  }
  await Promise.all(Array.from({ length: changesAtOnce }, work))
  return unmet.filter((one) => one !== undefined)
}

async function checkChange(
  change: UpcomingChange,
  earlier: readonly UpcomingChange[],
  checking: Checking,
): Promise<Answer> {
  const { catalogue, answers } = checking
  const action = catalogue.get(change.action ?? '')
  if (action === undefined) return yes
  const ask = async (spec: PreconditionSpec): Promise<Answer> => {
    const input = spec.inputs.map((field) => change.with[field] ?? null)
    const key = `${action.name} ${spec.name} ${change.quorum} ${canonicalText(input)}`
    const check = async (context: ActionContext) =>
      (await action.bindPrecondition?.(spec.name, change.with)?.check(context)) ?? yes
    const answer = answers.get(key) ?? answerOf(action, change, checking, check)
    answers.set(key, answer)
    const known = await answer
    return known.is === 'yes' ? known : { ...known, code: spec.name }
  }
  const answer = allOf(await Promise.all(checkableNow(change, earlier, catalogue).map(ask)))
  if (answer.is === 'yes' || change.unknown.length > 0 || isTouchedBy(earlier, change)) return answer
  // An action that has already taken effect skips its preconditions.
  const isDone = await answerOf(action, change, checking, async (context) =>
    (await action.prepare(change.with).probe?.(context)) === undefined ? answer : yes,
  )
  return isDone.is === 'yes' ? yes : answer
}

/** Runs a check in a read-only context. Returns `unknown` if the check fails or times out. Throws an audit log outage. */
async function answerOf(
  { name }: Action,
  { step, quorum }: UpcomingChange,
  { run, environment, signal, reads }: Checking,
  check: (context: ActionContext) => Promise<Answer>,
): Promise<Answer> {
  try {
    return await withinTime(
      { ms: checkMs, signal },
      async (within) =>
        check(
          await createReadingContext(environment, { run, step, quorum, timeoutMs: checkMs, reads }, within),
        ),
      () => new ActionError(`the check took more than ${checkMs / 1000} s.`),
    )
  } catch (error) {
    signal.throwIfAborted()
    if (outageIn(error)) throw error
    if (error instanceof InputError || error instanceof RefusedError) return no(error.message)
    return unknown(
      `Could not determine whether this step can run: ${classifyError({ name, effect: 'read' }, error).message}`,
    )
  }
}
