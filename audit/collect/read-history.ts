import { downMembersIn } from '../../dsl/inventory/down-members.ts'
import { leftDownText } from '../../views/run/headline.ts'
import { defaultPayloadConverter } from '@temporalio/common'
import { orElse } from '../../dsl/util/attempt.ts'
import { identityText } from '../../dsl/policy/person.ts'
import { runOptionsKey } from '../../dsl/program/run-options.ts'
import { isRecord, recordOf, defined } from '../../dsl/util/json.ts'
import type {
  EvidenceRequest,
  FailureDetails,
  LoadedRun,
  RunResult,
} from '../../workflows/contract/run-api.ts'
import type { EvidenceEntry } from '../../workflows/contract/evidence-entry.ts'
import type { Plan } from '../../workflows/contract/plan.ts'
import type { RunEnded, RunOutcome } from '../record/event.ts'
import { toStoredJson } from '../record/from-run.ts'
import { type Execution, type HistoryEvent, timeOf } from './fetch-run.ts'

/** The information extracted from a run's histories. */
export type ReadHistory = NonNullable<ReturnType<typeof readHistory>>

type Payload = Parameters<typeof defaultPayloadConverter.fromPayload>[0]
type Payloads = { readonly payloads?: readonly Payload[] | null } | null | undefined

/** Returns undefined if the run is still active. */
export function readHistory(executions: readonly Execution[]) {
  const events = executions.flatMap((execution) => execution.events)
  const first = events[0]
  const last = events.at(-1)
  const closing = last && closingOf(last)
  if (first === undefined || last === undefined || closing === undefined) return undefined
  const startedMs = timeOf(first)
  const evidence = events.flatMap(({ activityTaskScheduledEventAttributes: scheduled }) => {
    const input = scheduled?.activityType?.name === 'quorate.evidence' && firstOf(scheduled.input)
    return isEvidence(input) ? input.entries : []
  })
  return {
    startedMs,
    loaded: loadedIn(events),
    request: requestIn(first),
    /** Questions, decisions and cancellations. */
    evidence,
    /** The final status in Temporal, such as `COMPLETED`. */
    status: closing.status,
    ended: {
      ...closing.ended,
      ...(closing.ended.outcome === 'cancelled' && { message: cancelledText(events, evidence) }),
      startedMs,
      endedMs: timeOf(last),
    },
  }
}

function cancelledText(events: readonly HistoryEvent[], evidence: readonly EvidenceEntry[]): string {
  // A cancelled run describes its final state in its memo.
  const outcome = lastMemo(events, 'outcome')
  if (typeof outcome === 'string' && evidence.some((entry) => entry.kind === 'cancel' && entry.by))
    return outcome
  const identity = events.flatMap(
    (event) => event.workflowExecutionCancelRequestedEventAttributes?.identity || [],
  )[0]
  return `${typeof outcome === 'string' ? outcome : 'Cancelled.'}\nCancellation was requested by ${identityText({ by: identity ?? '' })}.`
}

/** Returns the request that started the run. */
export function requestIn({ workflowExecutionStartedEventAttributes: started }: HistoryEvent) {
  const given = (name: string): unknown => {
    const field = started?.memo?.fields?.[name]
    return field ? read(field) : recordOf(recordOf(firstOf(started?.input))[runOptionsKey])[name]
  }
  const [by, reason] = [given('by'), given('reason')]
  return {
    inputs: toStoredJson(firstOf(started?.input) ?? {}),
    by: typeof by === 'string' && by !== '' ? by : started?.identity || 'someone',
    ...(typeof reason === 'string' && reason !== '' ? { reason } : {}),
  }
}

/** Returns the loaded run and the time it was loaded, or undefined if loading failed. */
export function loadedIn(events: readonly HistoryEvent[]) {
  const loaders = new Map<string, string>()
  for (const event of events) {
    const name = event.activityTaskScheduledEventAttributes?.activityType?.name ?? ''
    if (loadingActivities.has(name)) loaders.set(String(event.eventId), name)
    const completed = event.activityTaskCompletedEventAttributes
    const loader = completed && loaders.get(String(completed.scheduledEventId))
    if (!loader) continue
    const result = firstOf(completed.result)
    const run = loader === 'quorate.fleet' ? recordOf(result)['loaded'] : result
    if (isLoaded(run)) return { run, atMs: timeOf(event) }
  }
  return undefined
}

const loadingActivities = new Set(['quorate.load', 'quorate.incident', 'quorate.fleet'])

const isLoaded = (value: unknown): value is LoadedRun =>
  isRecord(value) && 'program' in value && 'hash' in value && 'by' in value

const isEvidence = (value: unknown): value is EvidenceRequest =>
  isRecord(value) && 'entries' in value && Array.isArray(value.entries)

interface Closing {
  readonly status: string
  readonly ended: Omit<RunEnded, 'startedMs' | 'endedMs'>
}

function closingOf(event: HistoryEvent): Closing | undefined {
  const completed = event.workflowExecutionCompletedEventAttributes
  if (completed) return { status: 'COMPLETED', ended: endingWith(firstOf(completed.result)) }
  const failed = event.workflowExecutionFailedEventAttributes
  if (failed) return { status: 'FAILED', ended: endingAfter(failed.failure) }
  if (event.workflowExecutionCanceledEventAttributes)
    return { status: 'CANCELED', ended: ending('cancelled', 'Cancelled.') }
  const terminated = event.workflowExecutionTerminatedEventAttributes
  if (terminated) {
    const { reason, identity } = terminated
    const message = `Terminated in Temporal by ${identityText({ by: identity ?? '' })}${reason ? ` (${reason})` : ''}. The step in progress may be incomplete.`
    return { status: 'TERMINATED', ended: ending('terminated', message) }
  }
  if (event.workflowExecutionTimedOutEventAttributes)
    return { status: 'TIMED_OUT', ended: ending('timedOut', 'The run exceeded its timeout in Temporal.') }
  return undefined
}

function ending(
  outcome: RunOutcome,
  message: string,
  { outputs = {}, availability, code }: Partial<RunResult> & Pick<FailureDetails, 'code'> = {},
): Closing['ended'] {
  const measured = availability === undefined ? {} : { availability: toStoredJson(availability) }
  return { outcome, message, outputs, ...measured, ...(code && { code }) }
}

function endingWith(result: unknown): Closing['ended'] {
  if (!isPlan(result))
    return isResult(result)
      ? ending('done', leftDownText(downMembersIn(result.down)), result)
      : ending('done', '')
  const { verdict } = result
  return ending('planned', verdict.kind === 'ready' ? '' : `The run would be refused: ${verdict.why}`)
}

const isPlan = (value: unknown): value is Pick<Plan, 'verdict'> =>
  isRecord(value) && 'verdict' in value && 'steps' in value

const isResult = (value: unknown): value is RunResult => isRecord(value) && 'outputs' in value

type Failure = NonNullable<HistoryEvent['workflowExecutionFailedEventAttributes']>['failure']

function endingAfter(failure: Failure): Closing['ended'] {
  const { type, details } = failure?.applicationFailureInfo ?? {}
  const outcome = type === 'RunAborted' ? 'aborted' : type === 'RunRolledBack' ? 'rolledBack' : 'failed'
  const { availability, code }: FailureDetails = recordOf(firstOf(details))
  return ending(outcome, failure?.message ?? '', defined({ availability, code }))
}

/** Returns the last value that the run set for a memo field. */
function lastMemo(events: readonly HistoryEvent[], name: string): unknown {
  const set = events.flatMap(
    ({ workflowPropertiesModifiedEventAttributes: modified }) => modified?.upsertedMemo?.fields?.[name] ?? [],
  )
  const last = set.at(-1)
  return last && read(last)
}

const firstOf = (payloads: Payloads): unknown => {
  const first = payloads?.payloads?.[0]
  return first ? read(first) : undefined
}

/** Decodes a payload. Returns undefined if it uses a custom codec; the copied history still contains the payload. */
const read = (payload: Payload): unknown => orElse(() => defaultPayloadConverter.fromPayload(payload))
