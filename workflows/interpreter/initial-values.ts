import { stepLimitKey } from '../../dsl/expression/functions/work.ts'
import type { Values } from '../../dsl/util/json.ts'
import type { LoadedRun } from '../contract/run-api.ts'
import type { InitialValues } from './scope.ts'

/** What a run has at its start. A `LoadedRun` has it. */
interface Started extends Pick<LoadedRun, 'longLoops' | 'expressionSteps'> {
  readonly inputs: Values
  readonly by?: string | undefined
  readonly inventory?: Values | undefined
}

/** The limit of runs that counted the work of expressions, but did not pin its limit. */
const UNPINNED_STEPS = 10_000_000

/** The variables with which a run, its plan, its preflight and its tests begin. */
export const initialValues = (
  { inputs, by = '', inventory, longLoops, expressionSteps = longLoops && UNPINNED_STEPS }: Started,
  { id, runbook }: { readonly id: string; readonly runbook: string },
  startedAt: string,
): InitialValues => ({
  inputs,
  run: { id, runbook, startedAt, by },
  ...(inventory && { inventory }),
  ...(expressionSteps && { [stepLimitKey]: expressionSteps }),
})
