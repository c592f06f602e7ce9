import { stepLimitKey } from '../../dsl/expression/functions/work.ts'
import type { Values } from '../../dsl/util/json.ts'
import type { LoadedRun } from '../contract/run-api.ts'
import type { InitialValues } from './scope.ts'

/** The values available at the start of a run. `LoadedRun` satisfies this interface. */
interface Started extends Pick<LoadedRun, 'longLoops' | 'expressionSteps'> {
  readonly inputs: Values
  readonly by?: string | undefined
  readonly inventory?: Values | undefined
}

/** The expression evaluation limit for older runs, which enforced a limit but did not store it. */
const UNPINNED_STEPS = 10_000_000

/** Returns the initial variables for a run, its plan, its preflight check and its tests. */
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
