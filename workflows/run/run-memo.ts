import { workflowInfo } from '@temporalio/workflow'
import { whyNotOverride } from '../../dsl/policy/guards.ts'
import { isRecord } from '../../dsl/util/json.ts'
import type { Consent, PlanPin, RunMemo } from '../contract/run-api.ts'
import { failure } from './end-failure.ts'
import type { OverrideRequest } from '../contract/ports.ts'

/** Returns the run's memo, omitting fields of the wrong type. The worker validates the content of `proof`. */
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
