import { upsertMemo, workflowInfo } from '@temporalio/workflow'
import type { Json } from '../../dsl/program/program.ts'
import { runOptionsKey } from '../../dsl/program/run-options.ts'
import { isJsonMap } from '../../dsl/util/json.ts'
import { listed } from '../../dsl/util/near.ts'
import { type FieldRule, textField } from '../decisions/update-argument.ts'
import { failure } from './end-failure.ts'

export interface SplitInput {
  /** The input without the options. */
  readonly inputs: Json
  /** The workflow ID of the plan to apply. */
  readonly planId?: string
}

/**
 * Moves the options from a run's input to its memo, because the Temporal UI's start form has no memo field. Existing
 * memo values take precedence. Fails the run if an option is invalid.
 */
export function takeOptions(input: Json | undefined): SplitInput {
  if (!isJsonMap(input) || !Object.hasOwn(input, runOptionsKey)) return { inputs: input ?? {} }
  const { [runOptionsKey]: options, ...inputs } = input
  if (!isJsonMap(options)) throw invalid('must be an object')
  for (const [name, value] of Object.entries(options)) {
    const kind = kinds.get(name)
    if (kind === undefined)
      throw invalid(
        `has no option ${JSON.stringify(name.slice(0, 60))}; the valid options are ${listed([...kinds.keys()])}`,
      )
    if (!kind.accepts(value)) throw invalid(`option "${name}" must be ${kind.wanted}`)
  }
  const { plan, ...others } = options
  const { memo = {} } = workflowInfo()
  const fresh = Object.entries(others).filter(([name, value]) => value !== '' && memo[name] === undefined)
  if (fresh.length > 0) upsertMemo(Object.fromEntries(fresh))
  return { inputs, ...(typeof plan === 'string' && plan !== '' && { planId: plan }) }
}

const invalid = (problem: string): Error =>
  failure(
    'InputError',
    `"${runOptionsKey}" ${problem}. Example: "${runOptionsKey}": {"by": "ada", "reason": "the disk is dying"}. Nothing was changed.`,
  )

const flag: FieldRule = { wanted: 'true or false', accepts: (value) => typeof value === 'boolean' }

const kinds = new Map<string, FieldRule>([
  ['by', textField(200)],
  ['reason', textField(1000)],
  ['wait', flag],
  ['probe', flag],
  ['plan', textField(1000)],
  [
    'override',
    { wanted: 'a list of guards', accepts: (value) => typeof value === 'string' || Array.isArray(value) },
  ],
])
