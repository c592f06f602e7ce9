import { workflowInfo, upsertMemo } from '@temporalio/workflow'
import { whyNotOverride } from '../../dsl/policy/guards.ts'
import { isJsonMap, isRecord, type Json } from '../../dsl/util/json.ts'
import type { Consent, PlanPin, RunMemo } from '../contract/run-api.ts'
import { failure } from './end-failure.ts'
import type { OverrideRequest } from '../contract/ports.ts'
import { runOptionsKey } from '../../dsl/program/run-options.ts'
import { listed } from '../../dsl/util/near.ts'
import { type FieldRule, textField } from '../decisions/update-argument.ts'

/** Returns the run's memo, omitting fields of the wrong type. The worker validates the content of `proof`. */
export function memoOf(): RunMemo {
  const memo: Partial<Record<keyof RunMemo, unknown>> = workflowInfo().memo ?? {}
  const { by, reason, via, wait, probe, watch, plan, override, fleet, hash, thread, consent, proof } = memo
  const { at, under, continueAfterEvents, fullAfterEvents } = memo
  return {
    ...(typeof by === 'string' && by !== '' ? { by } : {}),
    ...(typeof reason === 'string' ? { reason } : {}),
    ...(via === 'assistant' ? { via } : {}),
    ...(at !== undefined &&
      at !== null &&
      at !== '' && { at: typeof at === 'string' ? at : JSON.stringify(at) }),
    ...(typeof wait === 'boolean' ? { wait } : {}),
    ...(typeof under === 'string' ? { under } : {}),
    ...(typeof probe === 'boolean' ? { probe } : {}),
    ...(typeof watch === 'boolean' ? { watch } : {}),
    ...(isPlanPin(plan) ? { plan } : {}),
    ...overrideIn(override),
    ...(typeof continueAfterEvents === 'number' ? { continueAfterEvents } : {}),
    ...(typeof fullAfterEvents === 'number' ? { fullAfterEvents } : {}),
    ...(typeof fleet === 'string' ? { fleet } : {}),
    ...(memo['fleetHasBegun'] === true && workflowInfo().parent && { fleetHasBegun: true }),
    ...(typeof hash === 'string' ? { hash } : {}),
    ...(typeof thread === 'string' ? { thread } : {}),
    ...(isConsent(consent) ? { consent } : {}),
    ...(isRecord(proof) && { proof }),
  }
}

/** Reads the `override` field. Converts non-strings to JSON so that they appear in the error about unknown guards. */
function overrideIn(value: unknown): Pick<RunMemo, 'override'> {
  if (value === undefined || value === null) return {}
  const names: readonly unknown[] = typeof value === 'string' ? value.split(',') : [value].flat()
  const override = names
    .map((name) => (typeof name === 'string' ? name.trim() : JSON.stringify(name)))
    .filter((name) => name !== '')
  return override.length === 0 ? {} : { override }
}

/** Returns the guards that this run can override. Fails the run if the request is invalid. */
export function overrideOf(): OverrideRequest | undefined {
  const { override, reason = '' } = memoOf()
  if (!Array.isArray(override)) return undefined
  const guards: readonly string[] = [...new Set<string>(override)]
  const why = whyNotOverride(guards, reason)
  if (why !== undefined) throw failure('InputError', `${why} Nothing was changed.`)
  return { guards, reason }
}

/** The fingerprint is not validated here, because a worker generated it and it is only compared. */
const isPlanPin = (plan: unknown): plan is PlanPin => isRecord(plan) && typeof plan['sha256'] === 'string'

/** A shallow check is enough, because the other fields are read only if an incident wrote them. */
const isConsent = (value: unknown): value is Consent =>
  isRecord(value) && typeof value['incident'] === 'string'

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
  ['at', textField(100)],
  ['wait', flag],
  ['under', textField(1000)],
  ['probe', flag],
  ['plan', textField(1000)],
  [
    'override',
    { wanted: 'a list of guards', accepts: (value) => typeof value === 'string' || Array.isArray(value) },
  ],
])
