import { isAnAlert } from '../../dsl/alerts/alert.ts'
import { listed } from '../../dsl/util/near.ts'
import type { Deciders } from '../../dsl/policy/deciders.ts'
import { isAmong, isSamePerson, type Person } from '../../dsl/policy/person.ts'
import type { Policy } from '../../dsl/policy/policy.ts'
import type { Approval, Decision, DecisionKind, UpdateName, Waiting } from '../contract/ports.ts'
import { harmText } from '../../dsl/program/harm.ts'
import { own } from '../../dsl/util/json.ts'
import { answerRule } from '../../dsl/program/answer.ts'
import { consentTo, participles } from '../../dsl/policy/decision-names.ts'
import { isoTime, present } from '../../dsl/util/text.ts'
import { policyFor, type VouchedPerson } from '../../dsl/policy/vouched.ts'

/** A decision, with the facts that determine whether its author is allowed to make it. */
export interface DecisionRequest extends Omit<VouchedPerson, 'by'> {
  readonly decision: UpdateName
  /** The user as reported by the client, if any. */
  readonly by: string | undefined

  readonly policy: Policy | undefined
  /** The user who started the run. */
  readonly requester: string
  /** The approval that the run is waiting for. */
  readonly approval?: ApprovalTerms | undefined
  /** Set for an emergency approval: the signer of the decision. */
  readonly emergency?: { readonly signer: string | undefined } | undefined
}

type ApprovalTerms = Omit<Approval, 'message' | 'markdown'>

type Asked = Pick<Waiting, 'approval' | 'offers'>

export type Parties = Pick<DecisionRequest, 'policy' | 'requester'>

/** Returns why this user is not allowed to make this decision, or undefined if they are. */
export function whyNotAllowed(asked: DecisionRequest): string | undefined {
  const request = {
    ...asked,
    policy: asked.policy && policyFor(asked.policy, { ...asked, by: asked.by ?? '' }),
  }
  if (request.emergency) return whyNoEmergency(request)
  if (request.decision === 'approve' && request.approval?.overrides === 'window')
    return windowTerms(request.policy)
  return whyNotByRole(request) ?? (request.decision === 'approve' ? whyNotAgain(request) : undefined)
}

const windowTerms = (policy: Policy | undefined): string =>
  policy?.emergency === undefined
    ? 'Only emergency access overrides a window or a freeze, and the policy lists no role under "emergency".'
    : `Only the role ${rolesText(policy.emergency, policy)} can override a window or a freeze, with \`quorate approve --emergency\` and a reason.`

function whyNoEmergency({ decision, by = '', policy, emergency }: DecisionRequest): string | undefined {
  if (decision !== 'approve') return 'Emergency access applies only to "approve".'
  if (policy?.emergency === undefined) return 'The policy does not list a role under "emergency".'
  if (!isAmong(by, peopleOf(policy.emergency, policy)))
    return `Emergency access requires the role ${rolesText(policy.emergency, policy)}, which ${by} does not have.`
  const { people = [] } = own(policy.signers ?? {}, emergency?.signer ?? '') ?? {}
  if (people.length > 0 && people.every((one) => isSamePerson(one, by))) return undefined
  return 'Emergency access requires a personal key. Use a signer whose "people" field contains only this user.'
}

/** Returns why approvals that were given earlier do not meet these terms. */
export function whyNotEnough(
  approvers: readonly (VouchedPerson & Pick<Decision, 'emergency'>)[],
  terms: ApprovalTerms,
  { policy, requester }: Parties,
): string | undefined {
  for (const { by, signer, roles, emergency } of approvers) {
    if (policy?.unsigned === 'refuse' && signer === undefined) return `The approval of ${by} is not signed.`
    const asked = { decision: 'approve', by, signer, roles, policy, requester, approval: terms } as const
    const why = whyNotAllowed({ ...asked, emergency: emergency && { signer } })
    if (why !== undefined) return why
  }
  const { people = 1 } = terms
  const isEnough = approvers.length >= people || approvers.some(({ emergency }) => emergency)
  return isEnough ? undefined : `${people} different users must approve.`
}

/** Returns why an advance approval, given by the requester through an input, is not valid. */
export function whyNotInAdvance(
  { policy, by, signer, roles }: VouchedPerson & Partial<Pick<DecisionRequest, 'policy'>>,
  approval: ApprovalTerms,
): string | undefined {
  if (policy?.unsigned === 'refuse' && signer === undefined)
    return 'The policy accepts only signed approvals, and the start of this run was not signed.'
  if ((approval.people ?? 1) > 1) return `${approval.people} different users must approve.`
  return whyNotAllowed({ decision: 'approve', by, signer, roles, policy, requester: by, approval })
}

/**
 * Returns lists of roles; a user needs one role from each list. Confirming a start request needs no role, only
 * permission to start the run.
 */
function rolesNeeded(
  decision: UpdateName,
  policy: Policy | undefined,
  approval: ApprovalTerms | undefined,
): readonly (readonly string[])[] {
  if (approval?.request) return []
  const ofRules = decision === 'approve' ? (approval?.required ?? []).map(({ roles }) => roles) : []
  const ofStep = answersApproval(decision) ? approval?.by : undefined
  return [rolesFor(decision, policy), ofStep, ...ofRules].filter((roles) => roles !== undefined)
}

function whyNotByRole({ decision, by, policy, approval }: DecisionRequest): string | undefined {
  for (const roles of rolesNeeded(decision, policy, approval)) {
    const people = peopleOf(roles, policy)
    const whose = `"${decision}" requires the role ${rolesText(roles, policy)}`
    if (by === undefined) return `Identify yourself ({"by": "…"}): ${whose}.`
    if (!isAmong(by, people)) return `${whose}, which ${by} does not have.`
  }
  return undefined
}

/** Returns the roles for a decision. Roles for `approve` also apply to `answer`, because both let the run continue. */
const rolesFor = (decision: UpdateName, policy: Policy | undefined): readonly string[] | undefined =>
  policy?.decisions[decision] ?? (decision === 'answer' ? policy?.decisions.approve : undefined)

/** Enforces approvals that need several approvers, or an approver other than the requester. */
function whyNotAgain({ by, requester, approval, policy }: DecisionRequest): string | undefined {
  if (!approval) return undefined
  const another = needsAnother(approval, policy)
  if (approval.people === undefined && !another) return undefined
  if (by === undefined) return 'Identify yourself ({"by": "…"}): this approval depends on who gives it.'
  if (another && isSamePerson(by, requester))
    return `${by} ${approval.edit ? 'reloaded the runbook' : 'started this run'}, so another user must approve it.`
  const already = approval.given?.find((given) => isSamePerson(given.by, by))
  if (!already) return undefined
  const missing = (approval.people ?? 1) - (approval.given?.length ?? 0)
  return `${already.by} has already approved this; ${missing} more ${missing === 1 ? 'user must approve' : 'users must approve'}.`
}

/** Returns true if the user who started the run cannot approve. With a policy, this applies to every guard override. */
const needsAnother = (approval: ApprovalTerms, policy: Policy | undefined): boolean =>
  approval.notRequester === true ||
  (approval.overrides !== undefined && policy !== undefined) ||
  (policy?.requesterApproves === false && consentTo(approval) === 'approve')

/** Returns the people from whom an approver must differ. `requester` is undefined if no person started the run. */
export const othersOf = (
  approval: ApprovalTerms,
  policy: Policy | undefined,
  requester: Person | undefined,
): readonly Person[] =>
  [...(requester && needsAnother(approval, policy) ? [requester] : []), ...(approval.given ?? [])].map(
    ({ by, signer }) => ({ by, signer }),
  )

/** `lead (grace) or operator (ada, grace)` */
export function rolesText(roles: readonly string[], policy: Policy | undefined): string {
  const holders = (role: string) => [
    ...(policy?.roles[role] ?? []),
    ...(policy?.groups?.[role] ?? []).map((group) => `the group ${group}`),
  ]
  return roles.map((role) => `${role} (${holders(role).join(', ')})`).join(' or ')
}

const peopleOf = (roles: readonly string[], policy: Policy | undefined): readonly string[] =>
  roles.flatMap((role) => policy?.roles[role] ?? [])

const answersApproval = (decision: UpdateName): boolean =>
  decision === 'approve' || decision === 'reject' || decision === 'confirm' || decision === 'answer'

/** Returns who can make each available decision. Omits decisions that anyone can make. */
export function decidersOf(
  { approval, offers }: Asked,
  { policy, requester }: Parties,
): NonNullable<Waiting['deciders']> {
  const approvers = (approval?.given ?? []).map(({ by }) => by)
  const barred = approval && needsAnother(approval, policy) ? [requester, ...approvers] : approvers
  const of = (kind: DecisionKind): Deciders =>
    kind === 'approve' && approval?.window
      ? { among: [[]], except: [] }
      : {
          among: rolesNeeded(kind, policy, approval).map((roles) => peopleOf(roles, policy)),
          ...(policy?.groups && { roles: rolesNeeded(kind, policy, approval) }),
          except: kind === 'approve' ? barred : [],
        }
  const all = offers.map((kind) => [kind, of(kind)] as const)
  return Object.fromEntries(all.filter(([, { among, except }]) => among.length + except.length > 0))
}

/** Describes who can make the available decisions, and under what conditions. One sentence each. */
export function termsOf({ approval, offers }: Asked, { policy, requester }: Parties): readonly string[] {
  return present([
    ...(approval ? approvalTerms(approval, policy, requester) : []),
    ...offers.map((kind) => {
      const roles = approval?.request ? undefined : rolesFor(kind, policy)
      return roles && `Only the role ${rolesText(roles, policy)} can ${verbOf(kind)}.`
    }),
    policy?.unsigned === 'refuse' && 'Only signed decisions are accepted. The Temporal UI cannot send them.',
  ])
}

function approvalTerms(approval: Approval, policy: Policy | undefined, requester: string): readonly string[] {
  const { by, people = 1, given = [], typed, expiresMs, answer, harm, required = [] } = approval
  if (approval.overrides === 'window') return [windowTerms(policy)]
  const soFar = given.length === 0 ? '' : `; so far: ${listed(given.map((one) => one.by))}`
  return present([
    answer && answerRule(answer),
    harm && policy && `This approval covers ${harmText(harm)}.`,
    ...required.map(
      ({ name, roles }) =>
        `The rule "${name}" requires approval${roles ? ` from the role ${rolesText(roles, policy)}` : ''}.`,
    ),
    by && `Only the role ${rolesText(by, policy)} can answer.`,
    people > 1 && `${people} different users must approve${soFar}.`,
    needsAnother(approval, policy) &&
      !isAnAlert(requester) &&
      `${requester}, who ${approval.edit ? 'reloaded the runbook' : 'started the run'}, cannot approve it.`,
    typed !== undefined && `To confirm it, type "${typed}".`,
    expiresMs !== undefined &&
      `The ${approval.request ? 'request expires' : 'step fails'} if it is not ${participles[consentTo(approval)]} by ${isoTime(expiresMs)}.`,
  ])
}

const verbOf = (kind: DecisionKind): string => (kind === 'rollback' ? 'roll back' : kind)
