import { randomUUID } from 'node:crypto'
import { ApplicationFailure, WorkflowUpdateFailedError } from '@temporalio/client'
import { defined } from '../dsl/util/json.ts'
import type { UpdateName, Waiting } from '../workflows/contract/ports.ts'
import type { FirstDecision, RunStatus, UpdateAnswer, UpdateArgument } from '../workflows/contract/run-api.ts'
import { asOwner } from '../dsl/policy/owner.ts'
import { isUnnamed } from '../dsl/policy/person.ts'
import { decisionStatement, type SignedStatement } from '../dsl/policy/signed.ts'
import { shortened } from '../dsl/util/text.ts'
import { type ConnectionKeys, type TemporalConnection, isUnreachable } from './connection.ts'
import { AlreadyDecided, isNotFound, NoSuchRun, Rejected, Unreachable, unlessNotFound } from './errors.ts'
import { readEvidence } from './query.ts'
import { repeatedAnswer, type Repetition, repetitionOf } from '../views/run/first-decision.ts'

export interface DecideOptions {
  /** Signs the decision. Defaults to the connection's keys. */
  readonly keys?: ConnectionKeys | undefined
  /** Idempotency key. The run handles each ID only once and repeats its response. Defaults to a new ID. */
  readonly updateId?: string
}

/**
 * Sends a user's decision to a run and returns the run's response. Throws `Rejected` with the reason if the run does
 * not accept the decision. Throws `Unreachable` if no worker picks up the decision in time; a worker may still process
 * it later, so check the run before deciding again.
 *
 * A decision that comes second changes nothing, also once the run has finished. If the same person sent the same one,
 * the response has `first`. Otherwise, this throws `AlreadyDecided`. Pass the `ask` of the question that the user saw.
 */
export async function decide(
  connection: TemporalConnection,
  id: string,
  decision: UpdateName,
  argument: UpdateArgument,
  { keys = connection.keys?.(), updateId = randomUUID() }: DecideOptions = {},
): Promise<UpdateAnswer> {
  const handle = connection.client.workflow.getHandle(id)
  // A reload retraces every finished step.
  const timeoutMs = argument.reload ? 12 * DECISION_TIMEOUT_MS : DECISION_TIMEOUT_MS
  try {
    const run = (keys?.key ?? keys?.owner) && { id, key: await keyOfRun(connection, id) }
    return await connection.ask(() => {
      const signed = run && decisionStatement({ run, decision, update: updateId, argument })
      const args: [UpdateArgument] = [{ ...argument, ...(signed && signaturesOf(signed, keys)) }]
      return handle.executeUpdate<UpdateAnswer, [UpdateArgument]>(decision, { args, updateId })
    }, timeoutMs)
  } catch (error) {
    if (error instanceof WorkflowUpdateFailedError) throw refusalOf(error)
    if (isNotFound(error)) {
      const repetition = await findRepetition(connection, id, decision, argument)
      if (repetition?.isSame) return repeatedAnswer(repetition)
      const finished = `Run ${id} has finished and no longer accepts decisions.`
      throw repetition
        ? new AlreadyDecided(`${repetition.message} ${finished}`, repetition.first)
        : new Rejected(finished)
    }
    if (isTimeout(error)) {
      throw new Unreachable(
        `No worker picked up the decision for ${id} within ${timeoutMs / 1000} s. A worker (\`quorate worker\`) may still process it later. Check \`quorate show ${id}\` before you decide again.`,
      )
    }
    throw error
  }
}

function refusalOf({ cause, message }: WorkflowUpdateFailedError): Rejected {
  // oxlint-disable-next-line typescript/no-unsafe-type-assertion -- see `FirstDecision`
  const first = cause instanceof ApplicationFailure && (cause.details?.[0] as FirstDecision | undefined)
  const why = cause?.message ?? message
  return first ? new AlreadyDecided(why, first) : new Rejected(why)
}

/** Looks for the decision that came before this one. `waiting` is the run's current question. */
export async function findRepetition(
  connection: TemporalConnection,
  id: string,
  decision: UpdateName,
  { by = '', reason = '', comment = reason, value, reload, ask, step }: UpdateArgument,
  waiting?: Waiting,
): Promise<Repetition | undefined> {
  const evidence = await unlessNotFound(readEvidence(connection, id, DECISION_TIMEOUT_MS))
  const written = reload ? 'reload' : typeof value === 'string' ? value : JSON.stringify(value)
  const later = { decision, by, comment, ...defined({ value: written, ask, step }) }
  return evidence && repetitionOf(evidence.entries, later, waiting)
}

const signaturesOf = (statement: SignedStatement, { key, owner }: ConnectionKeys = {}) =>
  defined({ signature: key?.sign(statement), owner: owner?.sign(statement) })

/**
 * Sends an unsigned decision again, under its author's name and with the owner's signature. `by` is the user who
 * confirms it. Throws `Rejected` if the run does not hold a decision with this number.
 */
export function confirmDecision(
  connection: TemporalConnection,
  id: string,
  status: RunStatus | undefined,
  { number, by, door }: { readonly number: number; readonly by: string; readonly door: string },
): Promise<UpdateAnswer> {
  const held = status?.unconfirmed?.find((one) => one.number === number)
  if (held === undefined)
    throw new Rejected(
      `Decision ${number} is not waiting for a confirmation. Nothing was changed. See \`quorate show ${id}\`.`,
    )
  const { owner } = connection.keys?.() ?? {}
  if (owner === undefined)
    throw new Rejected(
      `Only the worker's owner can confirm a decision, and this user can read no owner.pem. Do so ${asOwner}. Nothing was changed.`,
    )
  const { decision, typed, value, reload } = held
  const comment = `${shortened(held.comment, 700)} (confirmed by ${shortened(by, 200)})`.trim()
  const bound = decision === 'pause' || decision === 'resume' ? {} : boundTo(status)
  const argument = {
    ...bound,
    ...defined({ typed, value, reload }),
    ...(isUnnamed(held.by) ? { by } : { by: held.by, relayed: true as const }),
    comment,
    door,
  }
  return decide(connection, id, decision, argument, { keys: { owner } })
}

/** Returns the Temporal run ID of the first execution, which stays the same across continue-as-new. */
export async function keyOfRun(connection: TemporalConnection, id: string): Promise<string> {
  const { raw, runId } = await connection.ask(() => connection.client.workflow.getHandle(id).describe())
  return raw.workflowExecutionInfo?.firstRunId || runId
}

/** Binds a decision to the question and the program that the user saw. */
export function boundTo(
  status: RunStatus | undefined,
): Pick<UpdateArgument, 'step' | 'ask' | 'hash' | 'covers'> {
  if (status === undefined) return {}
  const { run, view } = status
  const { ask, failure, covers } = view.waiting ?? {}
  return defined({ step: failure?.step, ask, covers, hash: run.hash || undefined })
}

/** Cancels a run after its current step, without a rollback. First tells the run who is cancelling it. Idempotent. */
export async function cancelRun(
  connection: TemporalConnection,
  id: string,
  by: string,
): Promise<{ readonly hadEnded: boolean }> {
  const handle = connection.client.workflow.getHandle(id)
  const { key } = connection.keys?.() ?? {}
  try {
    const run = { id, key: await keyOfRun(connection, id) }
    const signature = key?.sign(decisionStatement({ run, decision: 'cancel', update: '', argument: { by } }))
    // A finished run rejects the signal, but the server still accepts the cancellation request.
    const signal = connection.ask(() => handle.signal('cancelling', { by, signature }))
    const isOpen = await unlessNotFound(signal.then(() => true))
    await connection.ask(() => handle.cancel())
    return { hadEnded: isOpen !== true }
  } catch (error) {
    if (isNotFound(error)) throw new NoSuchRun(`Run ${id} is not active: it has finished or never existed.`)
    throw error
  }
}

const DECISION_TIMEOUT_MS = 10_000

const isTimeout = (error: unknown): boolean =>
  isUnreachable(error) ||
  (error instanceof Error && error.name === 'WorkflowUpdateRPCTimeoutOrCancelledError')
