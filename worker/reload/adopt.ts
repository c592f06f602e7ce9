import { InputError } from '../../activities/common/failure.ts'
import { digestOf } from '../../audit/record/chain.ts'
import type { DecisionChecked, NewEvent, RunAdmitted } from '../../audit/record/event.ts'
import { clusterOf, eventHeader, programBlob } from '../../audit/record/from-run.ts'
import type { Inventory } from '../../dsl/inventory/inventory.ts'
import { requirementsFor, targetOfRun } from '../../dsl/policy/permit.ts'
import { governs, type Policy } from '../../dsl/policy/policy.ts'
import { whyNotAnother } from '../../dsl/policy/two-people.ts'
import { defined } from '../../dsl/util/json.ts'
import type { ReloadAdoption } from '../../workflows/contract/run-api.ts'
import { othersOf, whyNotAllowed } from '../../workflows/decisions/who-may.ts'
import { abilitiesToStart, digestOfInputs } from '../admission/admit.ts'
import { admitsRuns, findEntry, requirePermission } from '../admission/authority.ts'
import { currentExecution } from '../admission/execution.ts'
import type { LedgerEntry } from '../admission/ledger.ts'
import type { WorkerParts } from '../parts.ts'
import { addHooks } from '../start/load-hooks.ts'
import { compileNow, digestOfVersion } from './prepare.ts'
import { termsOfEdit } from './terms.ts'

/**
 * Records that a run goes on with a corrected runbook, which the gate then compares its steps with. Throws
 * `InputError` unless that is the worker's own runbook, and the decisions that workers have checked permit it.
 */
export async function adoptReload(request: ReloadAdoption, parts: WorkerParts): Promise<void> {
  const { run, ask, loaded, by, signer, difference } = request
  const { authority, environment } = parts
  const policy = await parts.policy()
  const entry = admitsRuns(authority, policy) ? await findEntry(authority, currentExecution()) : undefined
  // Temporal repeats the activity if its worker dies.
  if (entry?.reloaded?.ask === ask) return
  const compiled = await compileNow(entry?.began?.runbook ?? run.runbook, parts)
  const { hash } = await addHooks(
    { ...compiled, inputs: loaded.inputs },
    await environment.inventory(),
    parts,
  )
  if (hash !== loaded.hash || hash !== digestOf(loaded.program))
    throw new InputError('The runbook has been edited again, or differs between workers. Reload it again.')
  const admission =
    entry?.admitted && admit(request, entry, entry.admitted, policy, await environment.inventory())
  const program = await environment.record.putBlob(programBlob(loaded))
  const { inputs, inventory } = loaded
  const event: NewEvent = {
    ...eventHeader(run, `run.reloaded/${ask}`),
    name: 'run.reloaded',
    data: { ask, by, hash, program, inputs, difference, ...defined({ inventory, signer }), ...admission },
  }
  await environment.record.append([event])
  if (entry) authority.ledger.remember(run.key, [event], loaded.program)
}

function admit(
  { loaded }: ReloadAdoption,
  { decisions, began }: LedgerEntry,
  admitted: RunAdmitted,
  policy: Policy | undefined,
  inventory: Inventory,
) {
  const digest = digestOfVersion(loaded)
  const target = targetOfRun({ ...loaded, lock: began?.lock }, clusterOf(loaded), inventory)
  const requirements = policy ? requirementsFor(policy, target, inventory) : []
  const asked = decisions.findLastIndex(({ reloads }) => reloads === 'asked')
  const [author, answers] = [
    decisions[asked],
    decisions.slice(asked + 1).filter((one) => one.reloads === digest),
  ]
  if (author === undefined || admitted.kind !== 'run')
    throw new InputError('No worker has checked the request.')
  const abilities = abilitiesToStart('run', admitted.overrides)
  requirePermission(policy, { ...author, person: author.by }, abilities, target, inventory)
  const wasApproved = decisions.slice(0, asked).some(({ decision }) => decision === 'approve')
  const terms =
    governs(policy) && termsOfEdit(loaded.program, { policy, requirements, answered: [], wasApproved })
  if (terms ? !isApproved(policy, terms, author, answers) : answers.length === 0)
    throw new InputError(
      'The edit lacks the approvals that the policy now requires. Reload the runbook again.',
    )
  return {
    by: author.by,
    signer: author.signer,
    admission: { target, requirements, digest: digestOfInputs(loaded) },
  }
}

function isApproved(
  policy: Policy,
  approval: NonNullable<ReturnType<typeof termsOfEdit>>,
  author: DecisionChecked,
  answers: readonly DecisionChecked[],
): boolean {
  const distinct: DecisionChecked[] = []
  for (const one of answers.filter(({ decision }) => decision === 'approve')) {
    const emergency = one.emergency && { signer: one.signer }
    if (whyNotAllowed({ ...one, policy, requester: author.by, approval, emergency }) !== undefined) continue
    if (emergency) return true
    const others = [...othersOf(approval, policy, author), ...distinct]
    if (whyNotAnother(policy, one, others) === undefined) distinct.push(one)
  }
  return distinct.length >= (approval.people ?? 1)
}
