import { incidentWorkflow } from '../program/incident.ts'
import { listed } from '../util/near.ts'
import type { ChatAbility } from './chat-grant.ts'
import { isAmong } from './person.ts'
import type { Policy } from './policy.ts'
import { fits } from '../util/wildcard.ts'

/** Stands for what a run without a cluster changes. It may be anything, so only the pattern `*` fits it. */
export const outsideClusters = '*'

/** The cluster on which a person needs a permission for a run. Undefined for a run that has none and locks nothing. */
export const clusterToAllow = (run: {
  readonly cluster?: string
  readonly lock?: string
}): string | undefined => run.cluster ?? (run.lock === undefined ? undefined : outsideClusters)

/** The permissions that a decision needs. The yes to an incident starts a run. */
export const abilitiesFor = (runbook: string, decision: string | undefined): readonly ChatAbility[] =>
  runbook === incidentWorkflow && decision === 'approve' ? ['decide', 'run'] : ['decide']

/**
 * Explains why a person lacks a permission in chat rooms. Undefined if they have it. Without a `cluster`, the
 * permission on any cluster is enough.
 */
export function whyNotInChat(
  policy: Policy | undefined,
  person: string,
  ability: ChatAbility,
  cluster: string | undefined,
): string | undefined {
  if (policy?.chat === undefined)
    return 'Nobody may do anything from a chat room, because the policy has no `chat` section with permissions.'
  const clusters = clustersOf(policy, person, ability)
  if (clusters.length === 0) {
    const able = Object.entries(policy.chat).flatMap(([role, { may }]) =>
      may.includes(ability) ? [role] : [],
    )
    const whose = able.length === 0 ? 'No role may' : `Only the role ${listed(able)} may`
    return `${person} may not ${words[ability]} from a chat room. ${whose}.`
  }
  if (cluster === undefined || clusters.some((one) => fits(one, cluster))) return undefined
  if (cluster === outsideClusters)
    return `${person} may not ${words[ability]} without a cluster from a chat room, only on ${listed(clusters)}. That needs \`clusters: '*'\` in the policy.`
  return `${person} may not ${words[ability]} on ${cluster} from a chat room, only on ${listed(clusters)}.`
}

/** Returns a filter for the clusters on which a person has a permission. */
export function clustersInChat(
  policy: Policy | undefined,
  person: string,
  ability: ChatAbility,
): (cluster: string) => boolean {
  const clusters = clustersOf(policy, person, ability)
  return (cluster) => clusters.some((one) => fits(one, cluster))
}

function clustersOf(policy: Policy | undefined, person: string, ability: ChatAbility): readonly string[] {
  const granted = Object.entries(policy?.chat ?? {}).filter(
    ([role, { may }]) => may.includes(ability) && isAmong(person, policy?.roles[role] ?? []),
  )
  return [...new Set(granted.flatMap(([, { clusters }]) => clusters))]
}

const words: Readonly<Record<ChatAbility, string>> = {
  look: 'look at runs',
  plan: 'plan',
  run: 'start runs',
  decide: 'decide about runs',
}
