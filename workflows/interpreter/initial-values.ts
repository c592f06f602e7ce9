import type { Values } from '../../dsl/util/json.ts'
import type { InitialValues } from './scope.ts'

/** What a run has at its start. A `LoadedRun` has it. */
interface Started {
  readonly inputs: Values
  readonly by?: string | undefined
  readonly inventory?: Values | undefined
}

/** The variables with which a run, its plan, its preflight and its tests begin. */
export const initialValues = (
  { inputs, by = '', inventory }: Started,
  { id, runbook }: { readonly id: string; readonly runbook: string },
  startedAt: string,
): InitialValues => ({ inputs, run: { id, runbook, startedAt, by }, ...(inventory && { inventory }) })
