import { gunzipSync } from 'node:zlib'
import { orElse } from '../../dsl/util/attempt.ts'
import { recordOf, recordsIn } from '../../dsl/util/json.ts'
import { countOf } from '../../dsl/util/text.ts'
import type { AuditEvent, EventData } from '../record/event.ts'

/**
 * Finds the steps that a run's Temporal history has and the audit log lacks, as after a restore from a backup. A worker
 * reports a step's success to Temporal only after recording it, so a run that was merely collected late lacks none.
 */

export interface MissingStep {
  readonly step: string
  readonly action: string
  readonly summary?: string
  /** The outcome according to Temporal. */
  readonly status: 'done' | 'failed'
}

export interface Incomplete {
  /** The number of missing steps. While the run is active, this is a lower bound and `steps` is empty. */
  readonly missing: number
  readonly steps: readonly MissingStep[]
}

/** The history of one execution, in the format of `temporal workflow show --output json`. */
interface JsonHistory {
  readonly runId: string
  readonly history: unknown
}

export const incompleteText = ({ missing }: Pick<Incomplete, 'missing'>): string =>
  `The record is incomplete: the audit log lacks at least ${countOf(missing, 'step')} of this run, for example because it was restored from a backup.`

/** Compares a run's events, which must all be added first, with its history. */
export function missingStepFinder() {
  /** The steps that have any event of an attempt. */
  const attempted = new Set<string>()
  /** The activities that succeeded, by execution and by step: a reset changes the former, and redaction the latter. */
  const succeeded = new Set<string>()
  let copied: EventData['history.copied'] | undefined
  let marked: EventData['record.incomplete'] | undefined

  const missingFrom = ({ runId, history }: JsonHistory): readonly MissingStep[] =>
    endedSteps(history).flatMap(({ activityId, ...one }) => {
      const isRecorded =
        one.status === 'done'
          ? [runId, one.step].some((scope) => succeeded.has(`${scope} ${activityId}`))
          : attempted.has(one.step)
      return isRecorded ? [] : [one]
    })

  return {
    add(event: AuditEvent): void {
      if (event.name === 'history.copied') copied = event.data
      if (event.name === 'record.incomplete') marked = event.data
      if (event.name.startsWith('action.')) attempted.add(event.step ?? '')
      if (event.name !== 'action.done' && event.name !== 'action.found') return
      const [, runId, activityId] = eventId.exec(event.id) ?? []
      for (const scope of [runId, event.step]) succeeded.add(`${scope} ${activityId}`)
    },
    missingFrom,
    /**
     * Returns what the run lacks, or undefined. The copied history has the last word, because earlier releases sealed
     * runs without comparing them, and buffered events can arrive after the comparison.
     */
    async incomplete(blob: (sha256: string) => Promise<Uint8Array | undefined>) {
      const asMarked: Incomplete | undefined = marked && { missing: marked.missing, steps: [] }
      if (copied === undefined || (copied.compared && !marked)) return asMarked
      const steps: MissingStep[] = []
      for (const { runId, blob: digest } of copied.executions) {
        const history = parsedHistory(await blob(digest))
        if (history === undefined) return asMarked
        for (const step of missingFrom({ runId, history })) steps.push(step)
      }
      return steps.length === 0 ? undefined : { missing: steps.length, steps }
    },
  }
}

/** The events of an attempt have IDs of the form `STEP/EXECUTION.ACTIVITY.ATTEMPT/NUMBER/NAME`. */
const eventId = /\/([^/.]+)\.([^/]+)\.\d+\/\d+\/[\w.]+$/

/** Temporal limits a history to 50 MB, which grows as JSON. A bundle may come from an untrusted source. */
const parsedHistory = (blob: Uint8Array | undefined): unknown =>
  blob && orElse(() => JSON.parse(gunzipSync(blob, { maxOutputLength: 256 * 1024 ** 2 }).toString()))

/** The failures that an action reports. After any other failure, the action may never have started. */
const actionFailures = new Set<unknown>(['InputError', 'RefusedError', 'ActionError', 'UnknownOutcomeError'])

function endedSteps(history: unknown): readonly (MissingStep & { readonly activityId: string })[] {
  const events = recordsIn(recordOf(history)['events'])
  const scheduled = new Map(
    events.map((one) => [one['eventId'], one['activityTaskScheduledEventAttributes']]),
  )
  return events.flatMap((event) => {
    const completed = event['activityTaskCompletedEventAttributes']
    const { scheduledEventId, failure } = recordOf(completed ?? event['activityTaskFailedEventAttributes'])
    const { type } = recordOf(recordOf(failure)['applicationFailureInfo'])
    if (completed === undefined && !actionFailures.has(type)) return []
    const { activityId, activityType, input } = recordOf(scheduled.get(scheduledEventId))
    const { name: action } = recordOf(activityType)
    // The engine's own activities are not steps.
    if (typeof action !== 'string' || action.startsWith('quorate.')) return []
    const { step, summary } = firstPayload(input)
    if (typeof step !== 'string') return []
    const status = completed === undefined ? 'failed' : 'done'
    const title = typeof summary === 'string' && { summary }
    return [{ activityId: String(activityId), step, action, ...title, status } as const]
  })
}

function firstPayload(input: unknown) {
  const data = recordsIn(recordOf(input)['payloads'])[0]?.['data']
  return recordOf(orElse(() => JSON.parse(Buffer.from(String(data), 'base64').toString())))
}
