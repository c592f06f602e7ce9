import { InputError } from '../../activities/common/failure.ts'
import { digestOf } from '../../audit/record/chain.ts'
import type { DecisionChecked, NewEvent, RunAdmitted } from '../../audit/record/event.ts'
import { eventHeader, type RunRef } from '../../audit/record/from-run.ts'
import { whyNotUnattended } from '../../dsl/alerts/unattended.ts'
import type { Inventory } from '../../dsl/inventory/inventory.ts'
import { requirementsFor, type RunTarget } from '../../dsl/policy/permit.ts'
import { unanswerableByRules } from '../../dsl/policy/policy-fits.ts'
import { ownerStep } from '../../dsl/policy/owner.ts'
import { routineRunbooks } from '../../dsl/systems.ts'
import type { Policy } from '../../dsl/policy/policy.ts'
import type { Ability } from '../../dsl/policy/rules.ts'
import type { Catalogue } from '../../dsl/program/action-spec.ts'
import { isJsonMap, type Json } from '../../dsl/util/json.ts'
import type { LoadedRun, LoadRequest } from '../../workflows/contract/run-api.ts'
import { admitsRuns, type Authority, isOpenInLab, ownersInForce, requirePermission } from './authority.ts'
import { startTimeOf } from './start-later.ts'
import type { Starter } from './identify.ts'

interface Admitting {
  readonly authority: Authority
  readonly catalogue: Catalogue
}

export interface Applicant {
  readonly run: LoadRequest['run']
  readonly starter: Starter
  readonly loaded: LoadedRun
  /** The inputs as supplied by the client. */
  readonly given: LoadRequest['inputs']
  readonly target: RunTarget
  readonly inventory: Inventory
}

/** The result of an admission: the run, and the events to write after its start event. */
export interface Admission {
  readonly loaded: LoadedRun
  readonly events: readonly NewEvent[]
}

/** Checks a start request against the policy. Throws `InputError` if it is not permitted. */
export async function admit(parts: Admitting, candidate: Applicant): Promise<Admission> {
  const { loaded, target, inventory } = candidate
  const { policy, isRequest, isFence } = candidate.starter
  const requirements = policy && !isFence ? requirementsFor(policy, target, inventory) : []
  const needsOwner =
    ownersInForce(parts.authority, policy) !== undefined &&
    !(await isOpenInLab(parts.authority, target.runbook))
  const checked: LoadedRun = {
    ...loaded,
    ...(policy && { requirements }),
    ...(admitsRuns(parts.authority, policy) && { target }),
    ...(needsOwner && { needsOwner }),
    ...(isFence && { isFence }),
    ...startTimeOf(candidate.starter, loaded.program),
  }
  const admission = admitsRuns(parts.authority, policy)
    ? await admitStart(parts, candidate, checked)
    : { loaded: checked, events: [] }
  // Skip this check for an unsigned request, because the requester is not known until someone confirms it.
  const stuck =
    policy && !isRequest && !isFence ? unanswerableByRules(policy, admission.loaded, target, inventory) : []
  if (stuck.length > 0) throw new InputError(`${stuck.join('\n')}\nNothing was changed.`)
  return admission
}

async function admitStart(parts: Admitting, candidate: Applicant, checked: LoadedRun): Promise<Admission> {
  const { run, loaded, given, target, starter } = candidate
  const { kind, overrides, isRequest } = starter
  const { requirements = [] } = checked
  // A workflow can request admission twice. The audit log keeps only the first start event, which must not be paired
  // with a second admission.
  const start = digestOf({ kind, target, overrides, given, by: starter.by, isRequest })
  if (!(await parts.authority.ledger.claim({ startOf: run.key }, start)))
    throw new InputError('This workflow has already requested a different start. Nothing was changed.')
  try {
    const { approval, ...origin } = starter.parent
      ? await inherited(parts, candidate)
      : permitted(candidate, starter)
    const data: RunAdmitted = {
      kind,
      ...origin,
      target,
      overrides,
      requirements,
      digest: digestOfInputs(loaded),
    }
    const { by, signer, roles, creator } = data
    return {
      loaded: {
        ...checked,
        by,
        ...(signer !== undefined && { signer }),
        ...(roles && { roles }),
        ...(creator !== undefined && { creator }),
        ...(isRequest && { isRequest }),
      },
      events: [
        admissionEvent(run, isRequest ? 'run.requested' : 'run.admitted', data),
        ...(approval ? [checkedEvent(run, approval)] : []),
      ],
    }
  } catch (error) {
    throw error instanceof InputError ? new InputError(`${error.message} Nothing was changed.`) : error
  }
}

export const digestOfInputs = ({
  inputs,
  inventory,
}: {
  readonly inputs: Json
  readonly inventory?: Json | undefined
}): string => digestOf({ inputs, inventory })

export const abilitiesToStart = (
  kind: RunAdmitted['kind'],
  overrides: readonly string[],
): readonly Ability[] => (kind === 'plan' ? ['plan'] : overrides.length > 0 ? ['run', 'override'] : ['run'])

type Origin = Pick<
  RunAdmitted,
  'by' | 'signer' | 'roles' | 'standing' | 'creator' | 'claimedBy' | 'rule' | 'parent' | 'unsigned'
> & {
  readonly approval?: DecisionChecked
}

/** Checks permission to start the run. For a schedule, the policy must allow both scheduled starts and its creator. */
function permitted(
  { starter: { policy, kind, overrides, isRequest, isFence }, target, inventory }: Applicant,
  starter: Pick<Starter, 'by' | 'signer' | 'roles' | 'standing' | 'person' | 'unsigned'>,
): Origin {
  const { by, signer, roles, standing, person, unsigned } = starter
  if (isRequest) return { by }
  if (isFence) return { by, signer }
  const subjects = [
    ...(standing ? [{ standing }] : []),
    ...(person === undefined ? [] : [{ person, signer, roles }]),
  ]
  const [rule] = subjects.map((subject) =>
    requirePermission(policy, subject, abilitiesToStart(kind, overrides), target, inventory),
  )
  return { by, signer, roles, standing, rule, unsigned, ...(standing === 'schedule' && { creator: person }) }
}

/** Returns why the requester of a run could not have started another runbook in the same way, if that is so. */
export function whyNotPermitted(
  policy: Policy,
  admitted: RunAdmitted,
  runbook: string,
  inventory: Inventory,
) {
  const { kind, by, signer, roles, standing, creator, target } = admitted
  const person = standing ? creator : by
  const subjects = [
    ...(standing ? [{ standing }] : []),
    ...(person === undefined ? [] : [{ person, signer, roles }]),
  ]
  try {
    for (const subject of subjects)
      requirePermission(policy, subject, abilitiesToStart(kind, []), { ...target, runbook }, inventory)
    return undefined
  } catch (error) {
    if (error instanceof InputError) return error.message
    throw error
  }
}

/**
 * Admits a child run. A fleet starts its runbook once per cluster. An incident creates plans and starts approved runs.
 * A scheduled run plans itself.
 */
async function inherited({ authority, catalogue }: Admitting, candidate: Applicant): Promise<Origin> {
  const { ledger } = authority
  const { starter, loaded, given, run, target } = candidate
  const { key: parent = '', began, admitted, decisions = [] } = starter.parent ?? {}
  const { cluster, ...inputs } = isJsonMap(given) ? given : {}
  const refusal = new InputError(`The ${admitted?.kind} that started this run is not authorized to start it.`)
  if (!admitted || starter.overrides.length > 0) throw refusal
  const { by, signer, roles, standing, creator, claimedBy, rule, unsigned } = admitted
  if (admitted.kind === 'run') {
    if (loaded.hash === began?.hash && admitted.digest === digestOfInputs(loaded))
      return { by, signer, roles, claimedBy, rule, parent, unsigned }
    throw new InputError('The runbook or the inventory has just changed. Schedule the run again.')
  }
  if (admitted.kind === 'fleet') {
    const isSame =
      (loaded.runbookHash ?? loaded.hash) === began?.hash &&
      (admitted.digest ?? digestOfInputs(began)) === digestOfInputs({ inputs })
    const isOwn =
      starter.kind === 'run' && isSame && admitted.target.clusters.some((name) => name === cluster)
    if (!isOwn || !(await ledger.claim({ parent, cluster }, run.key))) throw refusal
    return { by, signer, roles, standing, creator, claimedBy, rule, parent, unsigned }
  }
  if (!target.clusters.every((name) => admitted.target.clusters.includes(name))) throw refusal
  const starts = digestOf({ runbook: target.runbook, inputs: given })
  const approval = starter.kind === 'run' ? decisions.findLast((one) => one.starts === starts) : undefined
  if (approval && (await ledger.claim({ parent, update: approval.update }, run.key)))
    return {
      ...permitted(candidate, { ...approval, person: approval.by }),
      parent,
      ...(approval.harm && { approval }),
    }
  const needsPerson = starter.kind === 'run' ? whyNotUnattended(loaded.program, catalogue) : undefined
  if (needsPerson !== undefined) throw new InputError(needsPerson)
  const isHarmless = starter.kind === 'plan' || unsigned === 'lab' || routineRunbooks.includes(target.runbook)
  if (unsigned && !(isHarmless && (await authority.takesNoCommand(target.runbook))))
    throw new InputError(
      `The alert is not signed, so it cannot use ${target.runbook} by itself. ${ownerStep}`,
    )
  return { ...permitted(candidate, { by, signer, standing: 'alert', unsigned }), parent }
}

export function admissionEvent(
  run: RunRef,
  name: 'run.requested' | 'run.admitted',
  data: RunAdmitted,
): NewEvent {
  return { ...eventHeader(run, name), name, data }
}

export function checkedEvent(run: RunRef, data: DecisionChecked): NewEvent {
  return { ...eventHeader(run, `checked/${digestOf(data).slice(0, 32)}`), name: 'decision.checked', data }
}
