import { InputError } from '../../activities/common/failure.ts'
import { clusterOf } from '../../audit/record/from-run.ts'
import { requirementsFor, targetOf, targetOfRun } from '../../dsl/policy/permit.ts'
import { canonicalName } from '../../dsl/policy/person.ts'
import { unanswerableByRules } from '../../dsl/policy/policy-fits.ts'
import { governs } from '../../dsl/policy/policy.ts'
import { type Signature, type SignedStart, startStatement } from '../../dsl/policy/signed.ts'
import { signerOf, whyNotSigned } from '../../workflows/decisions/signature.ts'
import { asOwner, ownerStep } from '../../dsl/policy/owner.ts'
import { routineRunbooks } from '../../dsl/systems.ts'
import { isOpenInLab, ownersInForce, requirePermission } from '../admission/authority.ts'
import type { WorkerParts } from '../parts.ts'
import { withContext } from './begin-run.ts'
import { checkStart } from './check-start.ts'
import { loadFleet } from './fleet.ts'
import { loadRunbook } from './load.ts'
import { findUnavailableStep } from '../../dsl/inventory/availability.ts'

export interface ScheduleCheck {
  readonly start: SignedStart
  readonly signature?: Signature
  readonly owner?: Signature
}

/** Returns why this worker would refuse a schedule's runs, or null. It contacts no host and records nothing. */
export const whyNeverRuns = (check: ScheduleCheck, parts: WorkerParts): Promise<string | null> =>
  requireRunnable(check, parts).then(
    () => null,
    (error: Error) => (error instanceof InputError ? error.message : Promise.reject(error)),
  )

async function requireRunnable(
  { start, signature, owner }: ScheduleCheck,
  parts: WorkerParts,
): Promise<void> {
  const [policy, inventory] = [await parts.policy(), await parts.environment.inventory()]
  const { id, kind, runbook, inputs } = start
  const statement = startStatement(parts.authority.audience, start)
  const whyUnsigned = signature
    ? whyNotSigned(policy ?? {}, { what: 'start', statement, by: start.by }, signature)
    : 'The policy accepts only signed schedules. Set QUORATE_KEY to your key.'
  if (whyUnsigned && governs(policy) && policy.unsigned === 'refuse') throw new InputError(whyUnsigned)
  const signer = signature && !whyUnsigned ? signerOf(policy ?? {}, signature) : undefined
  const by = canonicalName(start.by, policy?.aliases)
  const options = { directories: parts.runbooks, catalogue: parts.catalogue, inventory }
  const { loaded, clusters } =
    kind === 'fleet'
      ? await loadFleet(inputs, options)
      : { loaded: await loadRunbook({ ...options, runbook, inputs }), clusters: [] }
  const owners = ownersInForce(parts.authority, policy)
  const { name } = loaded.program
  const isOpen = routineRunbooks.includes(name) || (await isOpenInLab(parts.authority, name))
  if (owners && signer === undefined && !isOpen && !(await owners.haveSigned(statement, owner)))
    throw new InputError(
      `Only the worker's owner can schedule ${name}. Repeat the command ${asOwner}. ${ownerStep}`,
    )
  if (loaded.program.quorum !== 'kept')
    throw new InputError(`${runbook} is for a cluster that has lost quorum and cannot be scheduled.`)
  const begun = await withContext(loaded, { id, key: '' }, { kind, policy, by, signer, overrides: [] }, parts)
  const run = { ...begun, ...(kind === 'run' && (await checkStart(begun, id, { ...parts, inventory }))) }
  if (run.refusal) throw new InputError(run.refusal.why)
  const [unavailable] = clusters.flatMap(
    (name) => findUnavailableStep(loaded.program, parts.catalogue, inventory.clusters[name]) ?? [],
  )
  if (unavailable) throw new InputError(unavailable.why)
  const named = targetOfRun(run, clusterOf(run), inventory)
  const target =
    kind === 'fleet' ? targetOf({ ...named, clusters: [...named.clusters, ...clusters] }, inventory) : named
  for (const subject of [{ standing: 'schedule' } as const, { person: by, signer, roles: signature?.roles }])
    requirePermission(policy, subject, ['run'], target, inventory)
  const stuck =
    policy &&
    unanswerableByRules(
      policy,
      { ...run, requirements: requirementsFor(policy, target, inventory) },
      target,
      inventory,
    )
  if (stuck?.length) throw new InputError(stuck.join('\n'))
}
