import { InputError } from '../../activities/common/failure.ts'
import type { DecisionChecked, NewEvent, RunAdmitted } from '../../audit/record/event.ts'
import { clusterOf, eventHeader, programBlob } from '../../audit/record/from-run.ts'
import type { Inventory } from '../../dsl/inventory/inventory.ts'
import { requirementsFor, type RunTarget, targetOfRun } from '../../dsl/policy/permit.ts'
import { mayCause } from '../../dsl/policy/policy-fits.ts'
import { governs, type Policy } from '../../dsl/policy/policy.ts'
import { startGraceMs } from '../../dsl/program/start-time.ts'
import { canonicalText } from '../../dsl/util/canonical.ts'
import { elapsed } from '../../dsl/util/duration.ts'
import { defined } from '../../dsl/util/json.ts'
import { present } from '../../dsl/util/text.ts'
import type { LoadedRun } from '../../workflows/contract/run-api.ts'
import type { Rechecked, RecheckRequest } from '../../workflows/contract/scheduled-run.ts'
import { whyNotEnough } from '../../workflows/decisions/who-may.ts'
import type { WorkerParts } from '../parts.ts'
import { differenceOf } from '../reload/difference.ts'
import { prepareRun } from '../start/begin-run.ts'
import { abilitiesToStart, digestOfInputs } from './admit.ts'
import { admitsRuns, findEntry, requirePermission } from './authority.ts'
import { isStillVouched, keyOfSigner, validApprovals } from './decisions.ts'
import { currentExecution } from './execution.ts'
import type { LedgerEntry } from './ledger.ts'
import { mayLoseDataUnasked } from './start-later.ts'

/**
 * Implements the `quorate.recheck` activity. Loads a scheduled run again at its time, and records what has changed.
 * Any change voids the run's approvals. Throws `InputError` if the run could not be requested now.
 */
export async function recheckRun(request: RecheckRequest, parts: WorkerParts): Promise<Rechecked> {
  const { run, ask, loaded: before } = request
  const { authority, environment } = parts
  const [policy, inventory] = [await parts.policy(), await environment.inventory()]
  const entry = admitsRuns(authority, policy) ? await findEntry(authority, currentExecution()) : undefined
  if (entry && (entry.began?.scheduled === undefined || entry.hasStarted(ask)))
    throw new InputError('The audit log does not have this run as waiting for its time.')
  const current = await loadAgain(request, policy, inventory, parts)
  // A comment moves the lines of the steps, and so changes the hash.
  const isCosmetic = current.hash !== before.hash && differenceOf(before, current)?.length === 0
  const { program, hash, runbookHash } = before
  const asApproved = isCosmetic ? { ...current, program, hash, ...defined({ runbookHash }) } : current
  const target = targetOfRun(asApproved, clusterOf(asApproved), inventory)
  const requester = entry?.admitted ?? { ...before, overrides: [] }
  requireRequester(
    { ...requester, signerKey: keyOfSigner(before.policy, requester.signer) },
    policy,
    target,
    inventory,
  )
  const requirements = policy ? requirementsFor(policy, target, inventory) : []
  const edits = editsOf(before, asApproved)
  const known = new Set(before.requirements?.map((rule) => canonicalText(rule)))
  const changes = [
    ...edits,
    ...present([
      edits.length === 0 &&
        before.lock?.digest !== asApproved.lock?.digest &&
        'The inventory has changed for the hosts of this run.',
    ]),
    ...requirements
      .filter((rule) => mayCause(asApproved.program, rule.harm) && !known.has(canonicalText(rule)))
      .map(({ name }) => `The policy's rule "${name}" is new or has changed.`),
    ...lapsedApprovals(request, policy, entry, inventory),
    ...(asApproved.program.effect === 'read' || asApproved.isBackup
      ? []
      : [...request.seen, ...lateness(request)]),
  ]
  // A new question needs a new plan, which is made from the current files.
  const loaded = changes.length > 0 ? current : asApproved
  const difference = edits.length > 0 ? shownDifference(before, loaded) : []
  const admission = entry?.admitted && { target, requirements, digest: digestOfInputs(loaded) }
  const rechecked: NewEvent = {
    ...eventHeader(run, `run.rechecked/${ask}/${changes.length > 0 ? 'changed' : 'same'}`),
    name: 'run.rechecked',
    data: { ask, changes, ...defined({ admission }) },
  }
  const events = [
    ...(edits.length > 0 || loaded.hash !== hash
      ? [await reloadEvent(request, loaded, difference, parts)]
      : []),
    rechecked,
  ]
  await environment.record.append(events)
  if (entry) authority.ledger.remember(run.key, events, loaded.program)
  return {
    changes,
    difference,
    loaded: { ...loaded, ...(policy && { requirements }), ...(entry && { target }) },
  }
}

/** Keeps the inputs that the requester gave as they were resolved, so that a selector finds no further hosts. */
async function loadAgain(
  { run, loaded: before, inputs }: RecheckRequest,
  policy: Policy | undefined,
  inventory: Inventory,
  parts: WorkerParts,
): Promise<LoadedRun> {
  if (Object.entries(inputs).some(([name, value]) => !isSame(value, before.inputs[name])))
    throw new InputError('The inputs differ from those that were admitted.')
  const { by, signer, roles, needsOwner, scheduled, program } = before
  const starter = { kind: 'run', policy, by, person: by, signer, overrides: [] } as const
  const loaded = await prepareRun({ runbook: program.name, inputs, run }, starter, inventory, parts)
  if (loaded.refusal) throw new InputError(loaded.refusal.why)
  if (!isSame(lockOf(before), lockOf(loaded)))
    throw new InputError('It would now lock another cluster or other hosts. Schedule it again.')
  if (mayLoseDataUnasked(loaded.program))
    throw new InputError(`${program.name} has been edited, and can now lose data without asking.`)
  return { ...loaded, ...defined({ roles, needsOwner, scheduled }) }
}

const isSame = (one: unknown, other: unknown): boolean => canonicalText([one]) === canonicalText([other])

const lockOf = (run: LoadedRun) => [
  clusterOf(run),
  run.program.effect === 'read',
  run.lock?.name,
  run.lock?.hosts,
  run.lock?.clusters,
]

function requireRequester(
  {
    by,
    signer,
    signerKey,
    roles,
    overrides,
  }: Pick<RunAdmitted, 'by' | 'signer' | 'roles' | 'overrides'> & Pick<DecisionChecked, 'signerKey'>,
  policy: Policy | undefined,
  target: RunTarget,
  inventory: Inventory,
): void {
  if (governs(policy) && !isStillVouched(policy, { by, signer, signerKey }))
    throw new InputError(`The policy no longer accepts the signature for ${by}, who scheduled it.`)
  requirePermission(
    policy,
    { person: by, signer, roles },
    abilitiesToStart('run', overrides),
    target,
    inventory,
  )
}

const editsOf = (before: LoadedRun, now: LoadedRun): readonly string[] =>
  present([
    before.hash !== now.hash && 'The runbook, or a hook or an action that it uses, has changed.',
    digestOfInputs(before) !== digestOfInputs(now) &&
      'A default input, or a value that the run reads from the inventory, has changed.',
  ])

function lapsedApprovals(
  { approvals, loaded }: RecheckRequest,
  policy: Policy | undefined,
  entry: LedgerEntry | undefined,
  inventory: Inventory,
): readonly string[] {
  const valid = governs(policy) && entry ? validApprovals(policy, entry, inventory) : undefined
  const whys = approvals.flatMap(({ terms, approvers }) => {
    const why = whyNotEnough(approvers, terms, { policy, requester: loaded.by })
    if (why !== undefined) return `An approval is no longer valid: ${why}`
    return approvers
      .filter((one) =>
        valid
          ? !valid.some(({ update }) => update === one.update)
          : policy?.signers &&
            !isStillVouched(policy, { ...one, signerKey: keyOfSigner(loaded.policy, one.signer) }),
      )
      .map(({ by }) => `The policy no longer accepts the approval of ${by}.`)
  })
  return [...new Set(whys)]
}

function lateness({ dueMs }: RecheckRequest): readonly string[] {
  const lateMs = Date.now() - dueMs
  return lateMs > startGraceMs ? [`The start is ${elapsed(lateMs)} late.`] : []
}

const mostLines = 200

function shownDifference(before: LoadedRun, now: LoadedRun): readonly string[] {
  const lines = differenceOf(before, now)
  if (lines && lines.length <= mostLines && lines.join('\n').length <= 20_000) return lines
  return ['@ The difference is too large to show. Review the runbook and the inventory.']
}

async function reloadEvent(
  { run, ask }: RecheckRequest,
  loaded: LoadedRun,
  difference: readonly string[],
  { environment }: WorkerParts,
): Promise<NewEvent> {
  const { by, signer, hash, inputs, inventory } = loaded
  const program = await environment.record.putBlob(programBlob(loaded))
  return {
    ...eventHeader(run, `run.reloaded/${ask}/${hash}/${digestOfInputs(loaded)}`),
    name: 'run.reloaded',
    data: { ask, by, hash, program, inputs, difference, isFound: true, ...defined({ inventory, signer }) },
  }
}
