import { workflowInfo } from '@temporalio/workflow'
import { whyNotOverride } from '../../dsl/policy/guards.ts'
import { isRecord } from '../../dsl/util/json.ts'
import type { Consent, PlanPin, RunMemo } from '../contract/run-api.ts'
import { failure } from './end-failure.ts'
import type { OverrideRequest } from '../contract/ports.ts'

/** The memo of the run. Fields with a wrong type are left out. The worker checks the content of `proof`. */
export function memoOf(): RunMemo {
  const memo: Partial<Record<keyof RunMemo, unknown>> = workflowInfo().memo ?? {}
  const { by, reason, wait, probe, watch, plan, override, fleet, hash, thread, consent, proof } = memo
  const { continueAfterEvents, fullAfterEvents } = memo
  return {
    ...(typeof by === 'string' && by !== '' ? { by } : {}),
    ...(typeof reason === 'string' ? { reason } : {}),
    ...(typeof wait === 'boolean' ? { wait } : {}),
    ...(typeof probe === 'boolean' ? { probe } : {}),
    ...(typeof watch === 'boolean' ? { watch } : {}),
    ...(isPlanPin(plan) ? { plan } : {}),
    ...overrideIn(override),
    ...(typeof continueAfterEvents === 'number' ? { continueAfterEvents } : {}),
    ...(typeof fullAfterEvents === 'number' ? { fullAfterEvents } : {}),
    ...(typeof fleet === 'string' ? { fleet } : {}),
    ...(typeof hash === 'string' ? { hash } : {}),
    ...(typeof thread === 'string' ? { thread } : {}),
    ...(isConsent(consent) ? { consent } : {}),
    ...(isRecord(proof) && { proof }),
  }
}

/** Values that are not strings are kept as JSON, so that the error about unknown guards shows them. */
function overrideIn(value: unknown): Pick<RunMemo, 'override'> {
  if (value === undefined || value === null) return {}
  const names: readonly unknown[] = typeof value === 'string' ? value.split(',') : [value].flat()
  const override = names
    .map((name) => (typeof name === 'string' ? name.trim() : JSON.stringify(name)))
    .filter((name) => name !== '')
  return override.length === 0 ? {} : { override }
}

/** The guards that this run may override. Throws the failure that ends the run if the request is invalid. */
export function overrideOf(): OverrideRequest | undefined {
  const { override, reason = '' } = memoOf()
  if (!Array.isArray(override)) return undefined
  const guards: readonly string[] = [...new Set<string>(override)]
  const why = whyNotOverride(guards, reason)
  if (why !== undefined) throw failure('InputError', `${why} Nothing was touched.`)
  return { guards, reason }
}

/** The fingerprint is not checked here. It was made by a worker, and is only compared. */
const isPlanPin = (plan: unknown): plan is PlanPin => isRecord(plan) && typeof plan['sha256'] === 'string'

/** The rest is not checked here. It is read only if an incident has written it. */
const isConsent = (value: unknown): value is Consent =>
  isRecord(value) && typeof value['incident'] === 'string'
