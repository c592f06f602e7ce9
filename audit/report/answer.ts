import { assuranceOf } from '../../dsl/policy/person.ts'
import type { Availability } from '../../views/availability.ts'
import { lossWording, type Recovery, wordingText } from '../../views/recovery.ts'
import type { Json } from '../../dsl/program/program.ts'
import type { EventData, RunAdmitted, RunBegan, RunEnded } from '../record/event.ts'
import { compact, entriesOf } from './lines.ts'
import type { RunSummaryFacts, StepReport } from './model.ts'

/** The facts about the run as a whole. The report builder fills them in, event by event. */
export interface RunFacts {
  readonly run: string
  readonly workflow: string
  readonly firstMs: number
  lastMs: number
  began?: RunBegan | EventData['run.refused']
  admission?: RunAdmitted
  ended?: RunEnded
  cancelAsked: boolean
  plan?: string
  measured?: Json
}

export function answerOf(
  { run, workflow, began, admission, ended, firstMs, lastMs, cancelAsked, plan }: RunFacts,
  steps: readonly StepReport[],
  availability: Availability | undefined,
  recovery: Recovery | undefined,
): RunSummaryFacts {
  // The person who confirmed a request is its requester.
  const requester = admission && {
    by: admission.by,
    ...(admission.signer !== undefined && { signer: admission.signer }),
  }
  return {
    run,
    workflow,
    ...began,
    ...requester,
    assurance: assuranceOf(requester ?? began ?? { by: '' }),
    admission,
    startedMs: ended?.startedMs ?? firstMs,
    endedMs: ended?.endedMs ?? lastMs,
    outcome: ended?.outcome ?? 'open',
    message: ended?.message ?? '',
    outputs: ended?.outputs,
    lost: [...(recovery ? lostInRecovery(recovery) : lostOutputs(ended?.outputs)), ...lostInSteps(steps)],
    availability,
    cancelAsked,
    plan,
  }
}

/** The outputs of released runbooks may claim more than anybody knew, so they are not used. */
function lostInRecovery(recovery: Recovery): readonly string[] {
  const { source } = recovery
  const loses = source !== undefined && !source.undone && (source.lost > 0 || source.whyMore !== '')
  return loses ? [wordingText(lossWording(recovery))] : []
}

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

/** Outputs that report a loss, by their name: `lost` or `lostRevisions`. A count of -1 is unknown. */
const lostOutputs = (outputs: Json | undefined): readonly string[] =>
  entriesOf(outputs)
    .filter(([name, value]) => /^lost([A-Z]|$)/.test(name) && !noLoss.has(compact(value)))
    .map(([name, value]) =>
      name === 'lost' ? compact(value) : `${name}: ${value === -1 ? 'unknown' : compact(value)}`,
    )

const noLoss: ReadonlySet<string> = new Set(['', '0', 'false', 'null', '[]'])
