import type { ActionSpec } from '../program/action-spec.ts'
import { everyStep } from '../program/every-step.ts'
import type { Program, Step } from '../program/program.ts'
import { own, recordOf, type Values } from '../util/json.ts'
import type { Cluster, Inventory } from './inventory.ts'
import { hostInputs } from './lock-rules.ts'
import { accessOf } from './sections.ts'

/** Compares the needs that actions declare with the access that the inventory gives. */

type NeedingAction = Pick<ActionSpec, 'name' | 'needs' | 'input'>

/** Returns why an action cannot run with these inputs. `ofRun` is the cluster of the run. */
export function whyActionUnavailable(
  action: NeedingAction,
  given: Values,
  ofRun: string | undefined,
  { clusters, hosts }: Pick<Inventory, 'clusters' | 'hosts'>,
): string | undefined {
  const cluster = own(clusters, (typeof given['cluster'] === 'string' && given['cluster']) || (ofRun ?? ''))
  const { lacks = {}, workHost } = cluster ? accessOf(cluster) : {}
  const lacking = neededOfCluster(action).find((need) => lacks[need])
  if (lacking) return `${action.name} is not available for ${cluster?.name}. ${lacks[lacking]}`
  for (const name of hostInputs.flatMap((input) => given[input] ?? [])) {
    if (typeof name !== 'string') continue
    const without = own(hosts, name)?.ssh.without
    if (without && action.needs.includes('host'))
      return `${action.name} needs an SSH login, but ${name} has "transport: ${without}" in the inventory.`
    if (without === 'none' && action.needs.includes('workHost'))
      return `There is no login on ${name}. Use ${workHost ?? 'another host'} instead.`
  }
  return undefined
}

/** An action that names its hosts needs no login on the members' hosts. */
function neededOfCluster({ needs, input }: NeedingAction) {
  const namesHosts = hostInputs.some((name) => Object.hasOwn(recordOf(input['properties']), name))
  return (['process', 'members', 'host'] as const).filter(
    (need) => needs.includes(need) && !(need === 'host' && namesHosts),
  )
}

/** Returns a step that rules out a runbook for a cluster, even if the step has a condition. */
export function findUnavailableStep(
  program: Pick<Program, 'name' | 'steps'>,
  catalogue: ReadonlyMap<string, NeedingAction>,
  cluster: Cluster | undefined,
): { readonly step: Step; readonly why: string } | undefined {
  const lacks = cluster && accessOf(cluster).lacks
  if (!lacks) return undefined
  const unmet = everyStep(program.steps).flatMap((step) => {
    const action = catalogue.get(actionOf(step))
    return action ? neededOfCluster(action).flatMap((need) => (lacks[need] ? { step, need } : [])) : []
  })
  const first = unmet.find(({ need }) => need === 'process') ?? unmet[0]
  return (
    first && {
      step: first.step,
      why: `${program.name} is not available for ${cluster.name}. ${lacks[first.need]}`,
    }
  )
}

export const actionOf = (step: Step): string =>
  step.kind === 'uses' ? step.uses : step.kind === 'gate' ? step.gate : ''
