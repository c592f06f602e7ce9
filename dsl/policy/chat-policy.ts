import { incidentWorkflow } from '../program/incident.ts'
import { listed } from '../util/near.ts'
import { inspection, noInventory, permit, type RuledInventory, type RunTarget, targetOf } from './permit.ts'
import { isAmong } from './person.ts'
import type { Policy } from './policy.ts'
import type { Ability, Grant } from './rules.ts'

/**
 * Placeholder cluster name for a run without a cluster. Such a run can change anything, so only the pattern `*`
 * matches.
 */
export const outsideClusters = '*'

/** The runs that a chat command applies to. Without `clusters`, a permission on any cluster is sufficient. */
export interface ChatTarget {
  readonly runbook?: string | undefined
  readonly clusters?: readonly string[] | undefined
  /** The target that the worker resolved for the run, if known. Only rules under `allow` use it. */
  readonly admitted?: RunTarget | undefined
}

export function chatTargetOf(run: {
  readonly runbook: string
  readonly cluster?: string | undefined
  readonly lock?: unknown
  readonly status?: { readonly target?: RunTarget } | undefined
}): ChatTarget {
  const cluster = run.cluster ?? (run.lock === undefined ? undefined : outsideClusters)
  const runbook = run.runbook === incidentWorkflow ? inspection : run.runbook
  return { runbook, clusters: cluster === undefined ? [] : [cluster], admitted: run.status?.target }
}

/** Returns the permissions that a decision requires. Approving an incident's proposal or a request starts a run. */
export function abilitiesFor(
  runbook: string,
  decision: string | undefined,
  isRequest = false,
): readonly Ability[] {
  if (isRequest) return ['run']
  return runbook === incidentWorkflow && decision === 'approve' ? ['decide', 'run'] : ['decide']
}

/** Explains why a user lacks a permission in chat. Returns undefined if the user has the permission. */
export function whyNotInChat(
  policy: Policy | undefined,
  person: string,
  ability: Ability,
  { runbook, clusters, admitted }: ChatTarget,
  inventory: RuledInventory = noInventory,
): string | undefined {
  if (policy?.allow === undefined)
    return (clusters?.length ? clusters : [undefined])
      .map((cluster) => whyNotByChatRules(policy, person, ability, cluster))
      .find((why) => why !== undefined)
  const named = clusters?.filter((name) => name !== outsideClusters)
  // The worker checks the start request again once it knows the hosts.
  const isOpen = named === undefined || (named.length === 0 && (ability === 'run' || ability === 'plan'))
  const places = isOpen ? {} : targetOf({ runbook: '', clusters: named }, inventory)
  const target = admitted ?? { ...places, runbook }
  const permission = permit({ ...policy, allow: policy.allow }, { person, ability, target }, inventory)
  return permission.ok ? undefined : permission.why
}

/** Checks the rules under `chat`. These rules apply to one cluster at a time, and no permission implies another. */
function whyNotByChatRules(
  policy: Policy | undefined,
  person: string,
  ability: Ability,
  cluster: string | undefined,
): string | undefined {
  if (policy?.chat === undefined)
    return 'Chat commands are disabled because the policy has no rules under `allow`.'
  const able = Object.entries(policy.chat).filter(([, { may }]) => may.some((one) => one === ability))
  const allow = able.map(([role, rule]): Grant => ({ ...rule, name: role, roles: [role] }))
  const target = cluster === undefined ? {} : { clusters: cluster === outsideClusters ? [] : [cluster] }
  if (permit({ ...policy, allow }, { person, ability, target }, noInventory).ok) return undefined
  const theirs = able.filter(([role]) => isAmong(person, policy.roles[role] ?? []))
  const clusters = listed([...new Set(theirs.flatMap(([, rule]) => rule.clusters))])
  const refusal = `${person} is not allowed to ${words[ability]}`
  if (theirs.length === 0)
    return `${refusal} from a chat room. ${able.length === 0 ? 'No role' : `Only ${listed(able.map(([role]) => role))}`} can do that.`
  return cluster === outsideClusters
    ? `${refusal} without a cluster from a chat room, only on ${clusters}. This requires \`clusters: '*'\` in the policy.`
    : `${refusal} on ${cluster} from a chat room, only on ${clusters}.`
}

const words: Readonly<Record<Ability, string>> = {
  look: 'view runs',
  plan: 'plan',
  run: 'start runs',
  decide: 'decide on runs',
  override: 'override guards',
}
