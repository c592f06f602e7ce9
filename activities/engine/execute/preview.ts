import { setTimeout as sleep } from 'node:timers/promises'
import { type Json, recordOf, type Values } from '../../../dsl/util/json.ts'
import { overrideRisk } from '../../../dsl/policy/guards.ts'
import { type ClusterModel, memberStopped } from '../../../dsl/inventory/cluster-model.ts'
import type { Preview, PreviewRequest } from '../../../workflows/contract/plan.ts'
import type { StepProblem } from '../../../workflows/contract/ports.ts'
import type { Action, ActionContext, PreparedAction } from '../action/action.ts'
import type { Environment, SystemConnections } from '../action/environment.ts'
import { requirePreconditions } from '../action/preconditions.ts'
import { asJson } from '../../common/as-json.ts'
import { classifyError, kinds } from './execute.ts'
import { runGuards, harms, requireAvailable } from './guards.ts'
import { withGuardedCluster } from './run-lock.ts'
import { ActionError, refusalFields } from '../../common/failure.ts'
import { type ChangeRecord, changeRecord } from '../action/preview-context.ts'
import { createReadingContext } from './reading-context.ts'

/**
 * Predicts the changes of an action with a dry run of its code. Reads go to the real cluster, while commands, calls and
 * file writes that would change something are only listed. The code runs until it needs the result of a change. Throws
 * the signal's reason if the preview was cancelled.
 */
export async function previewAction(
  action: Action,
  asked: PreviewRequest,
  environment: Environment,
  signal: AbortSignal,
): Promise<Preview> {
  const ofUser = action.ofUser ?? action.typedByStep
  return { ...(await previewChanges(action, asked, environment, signal)), ...(ofUser && { ofUser }) }
}

async function previewChanges(
  action: Action,
  asked: PreviewRequest,
  environment: Environment,
  signal: AbortSignal,
): Promise<Preview> {
  const { request, model, unknown = [], recovery } = asked
  if (unknown.length > 0) return { changes: [], complete: false, ...partlyForeseen(action, asked) }
  const stop = new AbortController()
  const record = changeRecord()
  try {
    const ended = AbortSignal.any([signal, stop.signal])
    const reading = await createReadingContext(
      recovery?.isAwaited ? withoutClients(environment) : environment,
      { ...request, timeoutMs: longestMs, record },
      ended,
    )
    const context = withoutHosts(reading, recovery?.unreachable ?? [])
    requireAvailable(action, request, context.inventory)
    const call = { action, prepared: action.prepare(request.with), request, inventory: context.inventory }
    const prepared = withGuardedCluster(call)
    const preview = await changesOf({ action, prepared, context, record, environment, recovery })
    signal.throwIfAborted()
    return { ...withoutRunKey(preview, request.run.key), ...(model && predicted(prepared, model)) }
  } catch (error) {
    signal.throwIfAborted()
    return { changes: record.changes, complete: false, stopped: stopped(action, error) }
  } finally {
    stop.abort()
  }
}

/** Makes every command on these hosts fail immediately. */
function withoutHosts(context: ActionContext, unreachable: readonly string[]): ActionContext {
  const host: ActionContext['host'] = (name, at) => {
    const exec = () => Promise.reject(new ActionError(`${name} was unreachable during the survey.`))
    return unreachable.includes(name) ? { ...context.host(name, at), exec } : context.host(name, at)
  }
  return { ...context, host }
}

/** Makes every query to a member fail immediately. */
function withoutClients(environment: Environment): Environment {
  const refuse = () => {
    throw new ActionError('The cluster cannot be queried until it has been recovered.')
  }
  const connections = environment.connections.map((one): SystemConnections => ({
    ...one,
    previewClients: (...given) =>
      Object.fromEntries(Object.keys(one.previewClients(...given)).map((name) => [name, refuse])),
  }))
  return { ...environment, connections }
}

/** Predicts the cluster state after the action, or while the action keeps a member out of service. */
function predicted(
  { predict, disrupts }: PreparedAction,
  model: ClusterModel,
): Pick<Preview, 'model' | 'meanwhile'> {
  if (predict !== undefined) return { model: predict(model) }
  return disrupts !== undefined && 'host' in disrupts
    ? { meanwhile: memberStopped(model, disrupts.host) }
    : {}
}

/** Replaces the plan's key with `RUN`, because the actual run will have a different key. */
function withoutRunKey<Part extends object>(preview: Part, key: string): Part {
  return JSON.parse(JSON.stringify(preview).replaceAll(key, 'RUN'))
}

/**
 * Predicts the cluster state when some inputs are unknown. This usually works, because the prediction rarely depends on
 * inputs other than the host and the member.
 */
function partlyForeseen(
  action: Action,
  { request, model, unknown = [] }: PreviewRequest,
): Pick<Preview, 'model' | 'meanwhile'> {
  if (model === undefined) return {}
  try {
    const blanks = Object.fromEntries(unknown.map((name) => [name, blankFor(action, name)]))
    return predicted(action.prepare({ ...request.with, ...blanks }), model)
  } catch {
    return {}
  }
}

const emptyValues: Values = { array: [], integer: 0, number: 0, boolean: false, object: {} }

/** Returns an empty value of the input's type. */
function blankFor({ input }: Action, name: string): Json {
  const { type } = recordOf(recordOf(input['properties'])[name])
  return emptyValues[String(type)] ?? ''
}

interface Previewing {
  readonly action: Action
  readonly prepared: PreparedAction
  readonly context: ActionContext
  readonly record: ChangeRecord
  readonly environment: Environment
  readonly recovery: PreviewRequest['recovery']
}

async function changesOf(previewing: Previewing): Promise<Omit<Preview, 'model'>> {
  const { action, prepared, context, record } = previewing
  const there = await prepared.probe?.(context)
  if (there !== undefined) return { there: asJson(there), changes: [], complete: true }
  const guard = await verdict(previewing)
  const end = await runUntilKnown(previewing)
  const { changes } = record
  const known = { ...(guard && { guard }), changes }
  if (end.kind === 'abandoned' || (end.kind === 'failed' && changes.length > 0))
    return { ...known, complete: prepared.oneChange === true && changes.length > 0 }
  if (end.kind === 'failed') return { ...known, complete: false, stopped: stopped(action, end.error) }
  return { ...known, complete: true, ...(changes.length === 0 && { there: asJson(end.output) }) }
}

/** The latest lost-quorum verdict for each cluster, with the key of the plan that it belongs to. */
const lostQuorums = new Map<string, { readonly key: string; readonly guard: Preview['guard'] }>()

/**
 * Runs the guard. The check for lost quorum runs only once per plan, because it has to wait for unreachable hosts and
 * gives the same result for every step.
 */
async function verdict(previewing: Previewing): Promise<Preview['guard']> {
  const { action, prepared, context, recovery } = previewing
  if (recovery?.isAwaited) return undefined
  if (context.quorum !== 'lost')
    return (prepared.disrupts ?? prepared.copiesData) ? askGuard(previewing) : undefined
  if (!harms(action)) return undefined
  if (recovery) return { passes: true }
  const { key, cluster = prepared.disrupts?.cluster } = context.run
  const place = `${context.inventory.file}\0${cluster}`
  const last = lostQuorums.get(place)
  if (last?.key === key) return last.guard
  const guard = await askGuard(previewing)
  if (guard?.passes) lostQuorums.set(place, { key, guard })
  return guard
}

async function askGuard({ action, prepared, context, environment }: Previewing): Promise<Preview['guard']> {
  try {
    await runGuards(action, prepared, context, environment)
    return { passes: true }
  } catch (error) {
    const { guard = '', code } = refusalFields(error)
    const byState = guard === 'living' || overrideRisk(guard) !== undefined
    const why = stopped(action, error).message
    return { passes: false, why, ...(code && { code }), ...(byState && { byState }) }
  }
}

type End =
  | { readonly kind: 'done'; readonly output: unknown }
  | { readonly kind: 'failed'; readonly error: unknown }
  | { readonly kind: 'abandoned' }

/**
 * Runs the action's code for at most `longestMs`. Gives up shortly after the first change, because the code may be
 * waiting for an effect that will never happen. Running out of time is not a refusal: the run itself waits longer.
 */
async function runUntilKnown({ prepared, context, record, recovery }: Previewing): Promise<End> {
  const running: Promise<End> = prepared
    .run(context)
    .catch(async (error: unknown) => {
      // The code assumes that its preconditions are met, so an unmet precondition explains the failure better.
      if (record.changes.length === 0 && !recovery?.isAwaited)
        await requirePreconditions(prepared, () => context)
      throw error
    })
    .then(
      (output): End => ({ kind: 'done', output }),
      (error: unknown): End => ({ kind: 'failed', error }),
    )
  const timers = new AbortController()
  const { signal } = timers
  const abandonAfter = async (ms: number): Promise<End> => {
    await sleep(ms, undefined, { signal }).catch(() => undefined)
    return { kind: 'abandoned' }
  }
  const timeouts = [abandonAfter(longestMs), record.first.then(() => abandonAfter(afterFirstMs))]
  try {
    return await Promise.race([running, ...timeouts])
  } finally {
    timers.abort()
  }
}

const afterFirstMs = 1500
const longestMs = 15_000

function stopped({ name }: Action, error: unknown): StepProblem {
  const known = classifyError({ name, effect: 'read' }, error)
  const { code } = refusalFields(known)
  return { kind: kinds[known.name], message: known.message, ...(code && { code }) }
}
