import type { RunAdmitted } from '../../audit/record/event.ts'
import type { Inventory } from '../../dsl/inventory/inventory.ts'
import { permit, targetOf } from '../../dsl/policy/permit.ts'
import type { GoverningPolicy } from '../../dsl/policy/policy.ts'
import { policyFor } from '../../dsl/policy/vouched.ts'
import { own, type Values } from '../../dsl/util/json.ts'
import { namedInputsOf, type NamingAction, textsIn } from '../start/named-inputs.ts'

/**
 * Returns why a run must not read the clusters and hosts that a step names. No lock confines a read, so any other
 * cluster needs a rule that lets the requester view or plan this runbook there.
 */
export function whyNotRead(
  action: NamingAction,
  input: Values,
  admitted: RunAdmitted,
  policy: GoverningPolicy,
  inventory: Inventory,
): string | undefined {
  const { runbook, clusters } = admitted.target
  const named = (wanted: string) =>
    namedInputsOf(action).flatMap(([field, kind]) => (kind === wanted ? textsIn(input[field]) : []))
  const destinations = clusters.flatMap((name) => own(inventory.clusters, name)?.backup?.places ?? [])
  const hosts = named('host').filter((name) => !destinations.some(({ host }) => host === name))
  const reached = targetOf({ runbook, clusters: [...clusters, ...named('cluster')], hosts }, inventory)
  const subject = admitted.standing ? { standing: admitted.standing } : { person: admitted.by }
  const mayRead = (name: string) =>
    (['look', 'plan'] as const).some(
      (ability) =>
        permit(
          policyFor(policy, admitted),
          { ...subject, ability, target: targetOf({ runbook, clusters: [name] }, inventory) },
          inventory,
        ).ok,
    )
  const foreign = reached.clusters.find((name) => !clusters.includes(name) && !mayRead(name))
  return (
    foreign &&
    `its run was not admitted for ${foreign}, and its requester is not allowed to view that cluster`
  )
}
