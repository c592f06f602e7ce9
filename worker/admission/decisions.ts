import { InputError } from '../../activities/common/failure.ts'
import { digestOf } from '../../audit/record/chain.ts'
import type { DecisionChecked, RunAdmitted } from '../../audit/record/event.ts'
import type { Inventory } from '../../dsl/inventory/inventory.ts'
import { canonicalName, isAmong, type Person } from '../../dsl/policy/person.ts'
import { governs, type Policy } from '../../dsl/policy/policy.ts'
import { covers, type Harm, harmText } from '../../dsl/program/harm.ts'
import { startGraceMs } from '../../dsl/program/start-time.ts'
import { canonicalText } from '../../dsl/util/canonical.ts'
import { defined, mapValues, own } from '../../dsl/util/json.ts'
import type { NotifyRequest } from '../../workflows/contract/notices.ts'
import type { Covered } from '../../workflows/contract/ports.ts'
import type { DecisionCheck, DecisionVerdict } from '../../workflows/contract/run-api.ts'
import { coveredBy, withRequirements } from '../../workflows/decisions/requirements.ts'
import { ownerSigner, ownerStep, ownerVouches } from '../../dsl/policy/owner.ts'
import { decisionStatement } from '../../dsl/policy/signed.ts'
import type { Owners } from './owners.ts'
import { checkSignature, whyNotFresh } from '../../workflows/decisions/signature.ts'
import { authorOf } from '../../workflows/decisions/update-argument.ts'
import { whyNotAllowed, whyNotInAdvance, othersOf } from '../../workflows/decisions/who-may.ts'
import { abilitiesToStart, admissionEvent, checkedEvent } from './admit.ts'
import { type Authority, findEntry, isOpenInLab, ownersInForce, requirePermission } from './authority.ts'
import { currentExecution } from './execution.ts'
import type { LedgerEntry } from './ledger.ts'
import { outageIn } from '../../dsl/util/outage.ts'
import { whyNotAnother } from '../../dsl/policy/two-people.ts'

/** Implements the `quorate.decision` activity. `tellEverybody` sends a notification to all channels. */
export async function checkDecision(
  authority: Authority,
  check: DecisionCheck,
  tellEverybody: (request: NotifyRequest) => Promise<unknown>,
): Promise<DecisionVerdict> {
  const current = await authority.policy()
  const { run, decision, update, argument, step = '', approval } = check
  // An approval in advance belongs to the start, which has been admitted.
  const owners = update === '' ? undefined : ownersInForce(authority, current)
  const sender = owners && (await findSender(authority, owners, current, check))
  if (sender === 'unknown') return { needsOwner: true, why: `It has no valid signature. ${ownerStep}` }
  const policy = governs(current)
    ? current
    : check.policy && current
      ? withCurrentPeople(check.policy, current)
      : noPolicy
  const signature =
    update === '' ? undefined : checkSignature({ run, decision, update, argument, policy, nowMs: Date.now() })
  if (signature?.ok === false) {
    const named = argument.signature?.signer
    return {
      why: `The policy has changed since this run started. ${named === undefined ? signature.why : `It no longer accepts this signature from "${named}".`}`,
    }
  }
  const { comment, by: name } = authorOf(argument)
  const by = canonicalName(name, policy.aliases)
  const signer = signature?.signer ?? (ownerVouches(policy) ? sender?.signer : undefined)
  const roles = signature?.signer === undefined ? undefined : argument.signature?.roles
  const emergency = argument.emergency && { signer }
  const terms = approval?.by || approval?.required || approval?.request ? approval : undefined
  // A pre-approval uses the roles from the admission, which is checked below.
  const isByAdmission = update === '' && governs(policy) && policy.groups !== undefined
  const asked = { decision, by, signer, roles, policy, requester: '', approval: terms, emergency }
  const people = policy.signers && current ? current : policy
  const why =
    isByAdmission || policy === noPolicy
      ? undefined
      : (whyNotAllowed(asked) ?? whyNotAnother(people, { by, signer }, emergency ? [] : (check.others ?? [])))
  if (why !== undefined) return { why }
  try {
    // Without rules, only a decision that starts a run is stored, so that the others outlast an outage of the audit log.
    const isStart =
      update !== '' &&
      authority.owners &&
      (approval?.request ?? approval?.starts ?? approval?.reloads ?? argument.reload)
    if (governs(policy) || isStart) await recordDecision(authority, policy, check, { by, signer, roles })
  } catch (error) {
    if (error instanceof InputError && !outageIn(error)) return { why: error.message }
    throw error
  }
  const subject = approval?.harm ? harmText(approval.harm) : `the step ${step}`
  const text = `EMERGENCY ACCESS: ${by} approved ${subject} alone in run ${run.id}. Reason: ${comment}`
  if (emergency) await tellEverybody({ run, step, text, name: `emergency/${update}` })
  return defined({ signer })
}

const noPolicy: Policy = { roles: {}, decisions: {} }

/** Checks that an owner or one of the policy's signers has signed a decision, or that the lab needs neither. */
async function findSender(
  authority: Authority,
  owners: Owners,
  policy: Policy | undefined,
  check: DecisionCheck,
): Promise<{ readonly signer?: string } | 'unknown'> {
  const { owner, relayed } = check.argument
  const signed = checkSignature({ ...check, policy, nowMs: Date.now() })
  if (signed.ok && signed.signer !== undefined) return { signer: signed.signer }
  const isFresh = owner && whyNotFresh('decision', owner, Date.now()) === undefined
  if (isFresh && (await owners.haveSigned(decisionStatement(check), owner)))
    return relayed ? {} : { signer: ownerSigner }
  await owners.replaceLostKeys()
  if (owners.trust !== 'lab') return 'unknown'
  const { admitted, requested } = (await findEntry(authority, currentExecution())) ?? {}
  const { runbook = '' } = (admitted ?? requested)?.target ?? {}
  const { runbook: started = runbook } = check.approval?.starts ?? {}
  return (await isOpenInLab(authority, runbook)) && (await isOpenInLab(authority, started)) ? {} : 'unknown'
}

/** Returns the run's original policy, updated with the users and keys from the current policy. */
function withCurrentPeople(pinned: Policy, current: Policy): Policy {
  const everybody = Object.values(current.roles).flat()
  const roles = mapValues(pinned.roles, (_, role) => own(current.roles, role) ?? everybody)
  return { ...pinned, roles, ...(pinned.signers && current.signers && { signers: current.signers }) }
}

/** Records a decision for the executor and admits the request it confirms, if any. Throws `InputError`. */
async function recordDecision(
  authority: Authority,
  policy: Policy,
  { run, decision, update, argument, step, approval }: DecisionCheck,
  person: Pick<DecisionChecked, 'by' | 'signer' | 'roles'>,
): Promise<void> {
  const [entry, inventory] = await Promise.all([
    findEntry(authority, currentExecution()),
    authority.inventory(),
  ])
  const admission = entry?.admitted ?? entry?.requested
  if (entry?.key !== run.key || admission === undefined)
    throw new InputError(
      'This run was not admitted. An administrator can adopt it with `quorate policy adopt`.',
    )
  const covered: Covered = (['approve', 'confirm'].includes(decision) && coveredBy(approval)) || {}
  const isBound = canonicalText(argument.covers ?? {}) === canonicalText(covered) && argument.step === step
  if (
    (person.signer ?? argument.owner) !== undefined &&
    Object.keys(covered).length > 0 &&
    !isBound &&
    !admission.adoptedBy
  )
    throw new InputError(
      `A signed "${decision}" must include the "step" and "covers" fields from the run's status, which a client cannot read while no worker responds. Send it again. If that fails, upgrade the client.`,
    )
  // A pre-approval has no signature of its own. It relies on the signature of the admitted start.
  if (update === '' && (!entry.admitted || decision !== 'approve' || argument.emergency || covered.starts))
    throw new InputError('Only the requester of an admitted run can approve in advance.')
  const { by, signer, roles } = update === '' ? admission : person
  const { harm, overrides, starts }: Covered = decision === 'approve' ? covered : {}
  const data: DecisionChecked = {
    decision,
    by,
    signer,
    signerKey: keyOfSigner(policy, signer),
    roles,
    update,
    step,
    harm,
    overrides,
    starts: starts && digestOf(starts),
    reloads: argument.reload ? 'asked' : covered.reloads,
    emergency: argument.emergency,
  }
  const events = [checkedEvent(run, data)]
  if (entry.admitted) {
    const target = { ...admission.target, runbook: covered.starts?.runbook ?? admission.target.runbook }
    requireAuthority(policy, { ...admission, target }, data, inventory)
  } else {
    const abilities = abilitiesToStart(admission.kind, admission.overrides)
    const subject = { person: by, signer, roles }
    const rule = requirePermission(policy, subject, abilities, admission.target, inventory)
    const confirmed = { ...admission, by, signer, roles, claimedBy: admission.by, rule }
    if (decision === 'confirm' && covered.request) events.push(admissionEvent(run, 'run.admitted', confirmed))
  }
  await authority.ledger.write(run.key, events)
}

/** Throws `InputError` unless the policy allows this user to make this decision in an admitted run. */
function requireAuthority(
  policy: Policy,
  admission: RunAdmitted,
  data: DecisionChecked,
  inventory: Inventory,
): void {
  const { decision, by, signer, roles, update, harm, overrides, starts, reloads } = data
  const { standing, requirements, target } = admission
  // The terms of a reload are checked when the run adopts it.
  const requester = reloads === undefined ? admission.by : ''
  const approval = withRequirements(
    { ...(harm && { harm }), ...(overrides !== undefined && { overrides }) },
    requirements,
  )
  const emergency = data.emergency && { signer }
  const others =
    decision === 'approve' &&
    !emergency &&
    reloads === undefined &&
    (standing === undefined || standing === 'schedule')
      ? othersOf(approval, policy, { ...admission, by: admission.creator ?? requester })
      : []
  const why =
    update === ''
      ? whyNotInAdvance({ policy, by, signer, roles }, approval)
      : (whyNotAllowed({ decision, by, signer, roles, policy, requester, approval, emergency }) ??
        whyNotAnother(policy, data, others))
  if (why !== undefined) throw new InputError(why)
  const abilities = [
    'decide',
    ...(overrides === undefined ? [] : ['override' as const]),
    ...(starts || reloads === 'asked' ? ['run' as const] : []),
  ] as const
  const subject = update === '' && standing ? { standing } : { person: by, signer, roles }
  requirePermission(policy, subject, abilities, target, inventory)
}

export const keyOfSigner = (policy: Policy | undefined, signer: string | undefined): string | undefined =>
  own(policy?.signers ?? {}, signer ?? '')?.key

/** True if the policy still has the key that signed for this user, or needs none. Older events do not name the key. */
export function isStillVouched(
  policy: Policy,
  { by, signer, signerKey }: Person & Pick<DecisionChecked, 'signerKey'>,
  forAnyone = false,
): boolean {
  if (signer === undefined) return policy.unsigned !== 'refuse'
  const { key, people = [by] } = own(policy.signers ?? {}, signer) ?? {}
  return key !== undefined && key === (signerKey ?? key) && (forAnyone || isAmong(by, people))
}

/** Returns the approvals of a run whose users and keys are still in the policy. */
export function validApprovals(
  policy: Policy,
  { began, admitted, decisions }: LedgerEntry,
  inventory: Inventory,
): readonly DecisionChecked[] {
  // The approvals of a scheduled run are for its time. The margin is for clocks that differ.
  if (Date.now() < (began?.scheduled?.atMs ?? 0) - startGraceMs) return []
  return decisions.filter((one) => {
    if (one.decision !== 'approve' || admitted === undefined) return false
    if (!isStillVouched(policy, one, one.update === '')) return false
    try {
      requireAuthority(policy, admitted, one, inventory)
      return true
    } catch (error) {
      if (error instanceof InputError) return false
      throw error
    }
  })
}

/** True if enough users have approved this impact (`Harm`), such as an outage or data loss. */
export function isApproved(
  needed: Harm,
  { requirements }: RunAdmitted,
  approvals: readonly DecisionChecked[],
  policy: Policy,
): boolean {
  const covering = approvals.filter(({ harm }) => harm && covers(harm, needed))
  const { people = 1 } = withRequirements({ harm: needed }, requirements)
  const distinct: DecisionChecked[] = []
  for (const one of covering) if (whyNotAnother(policy, one, distinct) === undefined) distinct.push(one)
  return covering.some(({ emergency }) => emergency) || distinct.length >= people
}
