import type { TemporalConnection } from '../../client/connection.ts'
import { Rejected, Unreachable } from '../../client/errors.ts'
import { readRunValues } from '../../client/run-values.ts'
import { isJsonMap, type Json, recordOf, type Values } from '../../dsl/util/json.ts'
import { redactJson, redactShapes } from '../../dsl/util/secret-shapes.ts'
import type { RunValues } from '../../workflows/contract/run-api.ts'
import type { RunRow } from '../record/store.ts'

/** `step` is where they were read. `leftOut` names those that were too large. */
export type RunVariables =
  | { readonly step?: string; readonly variables: Values; readonly leftOut: readonly string[] }
  | { readonly unknown: string }

/** Asks a worker for the variables of a recorded run, including loop variables. The audit log does not have them. */
export async function readRunVariables(connection: TemporalConnection, row: RunRow): Promise<RunVariables> {
  try {
    const values = await readRunValues(connection, row.workflow)
    const { raw, runId } = await connection.ask(() =>
      connection.client.workflow.getHandle(row.workflow).describe(),
    )
    if ((raw.workflowExecutionInfo?.firstRunId || runId) !== row.run)
      return { unknown: `Another run has taken the ID "${row.workflow}" in Temporal.` }
    return redactedVariables(values, row.began?.inputs ?? {})
  } catch (error) {
    if (error instanceof Rejected || error instanceof Unreachable) return { unknown: error.message }
    throw error
  }
}

/** Redacts whatever looks like a secret, and copies of the inputs that the audit log has redacted. */
export function redactedVariables(
  { values, leftOut, top: _top, ...where }: RunValues,
  recordedInputs: Json,
): RunVariables {
  const { inputs = {}, run: _run, inventory: _inventory, steps: _steps, vars, ...locals } = values
  const hidden = redactedTexts(inputs, recordedInputs)
  const redact = (text: string): string =>
    redactShapes(hidden.reduce((done, [secret, shown]) => done.split(secret).join(shown), text))
  const named = Object.entries(isJsonMap(vars) ? vars : {}).map(([name, value]) => [`vars.${name}`, value])
  return {
    ...where,
    variables: redactJson<Values>({ ...Object.fromEntries(named), ...locals }, redact, false),
    leftOut: leftOut.filter((path) => !/^(?:inputs|steps|inventory)\b/.test(path)),
  }
}

/** Pairs each text in a value with its recorded form, where the two differ. */
function redactedTexts(given: unknown, recorded: unknown): readonly (readonly [string, string])[] {
  if (typeof given === 'string')
    return typeof recorded === 'string' && given !== '' && recorded.includes('‹redacted')
      ? [[given, recorded]]
      : []
  if (typeof given !== 'object' || given === null) return []
  const others = Array.isArray(recorded) ? Object.fromEntries(recorded.entries()) : recordOf(recorded)
  return Object.entries(given).flatMap(([key, one]) => redactedTexts(one, others[key]))
}
