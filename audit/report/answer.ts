import { assuranceOf } from '../../dsl/policy/person.ts'
import { defined, recordOf } from '../../dsl/util/json.ts'
import type { Availability } from '../../views/availability.ts'
import { lossWording, lostWindow, type Recovery, wordingText } from '../../views/recovery.ts'
import type { Json } from '../../dsl/program/program.ts'
import type { EventData, RunBegan } from '../record/event.ts'
import { compact, jsonEntries } from './lines.ts'
import type { Report, RunSummaryFacts, StepReport } from './model.ts'
import { unknownIfIncomplete } from './words.ts'

/** The facts about the run as a whole. The report builder fills them in, event by event. */
export interface RunFacts {
  readonly run: string
  readonly workflow: string
  readonly firstMs: number
  lastMs: number
  launchedMs?: number
  began?: RunBegan | EventData['run.refused']
  /** The data of the last event with each name. */
  readonly latest: Partial<EventData>
}

export function answerOf(
  { run, workflow, began, latest, firstMs, lastMs, launchedMs }: RunFacts,
  steps: readonly StepReport[],
  availability: Availability | undefined,
  { recovery, incomplete }: Pick<Report, 'recovery' | 'incomplete'>,
): RunSummaryFacts {
  const { 'run.admitted': admission, 'run.ended': ended } = latest
  // If a user confirmed the request, that user is the requester.
  const requester = admission && { by: admission.by, ...defined({ signer: admission.signer }) }
  // Only workers that admit runs record their kind.
  const isPlan = admission
    ? admission.kind === 'plan'
    : workflow.startsWith('plan-') && steps.every(({ effect = 'read' }) => effect === 'read')
  const { summary } = recordOf(ended?.outputs)
  return {
    run,
    workflow,
    ...began,
    ...requester,
    assurance: assuranceOf(requester ?? began ?? { by: '' }),
    admission,
    startedMs: ended?.startedMs ?? firstMs,
    ...defined({ launchedMs }),
    ...((isPlan || ended?.outcome === 'planned') && { isPlan: true }),
    endedMs: ended?.endedMs ?? lastMs,
    outcome: ended?.outcome ?? 'open',
    message: ended?.message ?? '',
    summary: typeof summary === 'string' ? summary : '',
    outputs: ended?.outputs,
    lost: [
      ...(incomplete ? [unknownIfIncomplete] : []),
      ...(recovery ? lostInRecovery(recovery) : lostOutputs(ended?.outputs)),
      ...lostInSteps(steps),
    ],
    availability,
    cancelAsked: 'run.cancelAsked' in latest,
    plan: latest['run.planned']?.plan,
  }
}

/** Returns how long a run took, without a scheduled run's wait. Undefined if its time never came. */
export function tookMs({ scheduled, launchedMs, startedMs, endedMs }: RunSummaryFacts): number | undefined {
  const fromMs = scheduled ? launchedMs : startedMs
  return fromMs === undefined ? undefined : endedMs - fromMs
}

/**
 * Describes the data lost in a recovery. Ignores the run's outputs, because runbooks from earlier releases can report
 * the loss with too much certainty.
 */
const lostInRecovery = (recovery: Recovery): readonly string[] =>
  lostWindow(recovery) ? [wordingText(lossWording(recovery))] : []

function lostInSteps(steps: readonly StepReport[]): readonly string[] {
  return [
    ...steps
      .filter(({ effect, status }) => effect === 'destroy' && status === 'done')
      .map(({ step, summary, action }) => `${summary ?? step} (${action}) destroyed data, as requested.`),
    ...steps
      .filter(({ effect, status }) => effect !== 'read' && (status === 'unknown' || status === 'unfinished'))
      .map(({ step, summary, action }) => `${summary ?? step} (${action}) may or may not have taken effect.`),
  ]
}

/**
 * Lists the outputs that report a loss, recognised by names like `lost` or `lostRevisions`. A count of -1 means
 * unknown.
 */
const lostOutputs = (outputs: Json | undefined): readonly string[] =>
  jsonEntries(outputs)
    .filter(([name, value]) => /^lost([A-Z]|$)/.test(name) && !noLoss.has(compact(value)))
    .map(([name, value]) =>
      name === 'lost' ? compact(value) : `${name}: ${value === -1 ? 'unknown' : compact(value)}`,
    )

const noLoss: ReadonlySet<string> = new Set(['', '0', 'false', 'null', '[]'])
