import { InputError } from '../../activities/common/failure.ts'
import type { Action } from '../../activities/engine/action/action.ts'
import { digestOf } from '../../audit/record/chain.ts'
import { clusterOf } from '../../audit/record/from-run.ts'
import { inventoryFacts } from '../../dsl/inventory/inventory-facts.ts'
import type { Cluster, Inventory } from '../../dsl/inventory/inventory.ts'
import { hookEvents, whyNoHook } from '../../dsl/program/hooks.ts'
import { checkInputs } from '../../dsl/program/inputs.ts'
import type { Hook, HookEvent, Program, Step } from '../../dsl/program/program.ts'
import { orElse } from '../../dsl/util/attempt.ts'
import { defined, isJsonMap, type Json, mapValues, own, type Values } from '../../dsl/util/json.ts'
import type { WorkerParts } from '../parts.ts'
import { compiledOnce } from '../runbooks/compiled-once.ts'
import { readRunbooks, type RunbookOnDisk } from '../runbooks/runbooks.ts'
import { keptOf, type Loaded } from './load.ts'

type Parts = Pick<WorkerParts, 'catalogue' | 'runbooks'>

export const canDisrupt = (action: Action | undefined): boolean =>
  action?.effect === 'disrupt' || action?.declaresHarm === true

/** True if a run may disrupt something on its way forward. Undo and clean-up steps do not count. */
export function isDisruptive({ steps }: Pick<Program, 'steps'>, catalogue: Parts['catalogue']): boolean {
  const mayDisrupt = (step: Step): boolean =>
    step.kind === 'uses'
      ? canDisrupt(catalogue.get(step.uses))
      : 'steps' in step && step.steps.some(mayDisrupt)
  return steps.some(mayDisrupt)
}

/**
 * Adds the hooks of the run's cluster to its program, so that its hash covers them. A hook that cannot be loaded is
 * kept with the reason, because it must not stop a recovery.
 */
export async function addHooks<Run extends Pick<Loaded, 'program' | 'inputs' | 'hash'>>(
  run: Run,
  inventory: Inventory,
  { catalogue, runbooks }: Parts,
): Promise<Run & Pick<Loaded, 'runbookHash'>> {
  const cluster = own(inventory.clusters, clusterOf(run) ?? '')
  const events = eventsOf(run.program, catalogue).filter((event) => cluster?.hooks?.[event]?.length)
  if (cluster === undefined || events.length === 0) return run
  const files = { sources: await readRunbooks(runbooks), catalogue, inventory }
  const hooks = events.map((event) => [event, loadHooks(cluster, event, run.inputs, files)])
  const program: Program = { ...run.program, hooks: Object.fromEntries(hooks) }
  return { ...run, program, hash: digestOf(program), runbookHash: run.hash }
}

interface Files extends Pick<Parts, 'catalogue'> {
  readonly sources: readonly RunbookOnDisk[]
  readonly inventory: Inventory
}

const loadHooks = (cluster: Cluster, event: HookEvent, inputs: Values, files: Files): readonly Hook[] =>
  (cluster.hooks?.[event] ?? []).map((name) => {
    const { sources, catalogue, inventory } = files
    try {
      const { program } = compiledOnce(name, sources, catalogue)
      const why = whyNoHook(program, event, (action) => canDisrupt(catalogue.get(action)))
      if (why !== undefined) throw new InputError(why)
      return { name, program, ...defined({ inventory: readBy(program, cluster, inputs, inventory) }) }
    } catch (error) {
      if (!(error instanceof InputError)) throw error
      return { name, problem: `The ${event} hook "${name}" cannot run. ${error.message}` }
    }
  })

/** Returns why hooks of the inventory cannot run, with each reason once. */
export async function findBrokenHooks(
  inventory: Inventory,
  { catalogue, runbooks }: Parts,
): Promise<readonly string[]> {
  const files = { sources: await readRunbooks(runbooks), catalogue, inventory }
  const hooks = Object.values(inventory.clusters).flatMap((cluster) =>
    hookEvents.flatMap((event) => loadHooks(cluster, event, {}, files)),
  )
  return [...new Set(hooks.flatMap(({ problem }) => problem ?? []))]
}

function eventsOf(program: Program, catalogue: Parts['catalogue']): readonly HookEvent[] {
  if (isDisruptive(program, catalogue)) return hookEvents
  const actions = Object.keys(program.actions).map((name) => catalogue.get(name))
  if (actions.some(canDisrupt)) return ['beforeMember', 'afterMember']
  return actions.some((action) => action?.service === 'starts') ? ['afterMember'] : []
}

/** Returns the inventory values that a hook reads, for every host that a member may be on during the run. */
function readBy(program: Program, cluster: Cluster, given: Values, inventory: Inventory): Values | undefined {
  const facts = inventoryFacts(inventory)
  const optional = Object.entries(program.inputs).filter(([, spec]) => spec.default !== undefined)
  const defaults = checkInputs(Object.fromEntries(optional), {}, inventory)
  const kept = (inputs: Values) =>
    keptOf(program, { ...(defaults.ok && defaults.value), cluster: cluster.name, ...inputs }, facts).inventory
  const named = JSON.stringify(given).split(/[^\w.-]+/)
  const others = [...cluster.spares, ...named.filter((word) => Object.hasOwn(inventory.hosts, word))]
  const parts = [
    ...Object.entries(cluster.members).map(([member, host]) => kept({ member, host })),
    // A spare may lack a variable that only members need.
    ...others.map((host) => orElse(() => kept({ host }))),
  ].filter((part) => part !== undefined)
  return parts.length === 0 ? undefined : parts.reduce(merged)
}

const merged = (one: Values, other: Values): Values =>
  mapValues({ ...one, ...other }, (value, key): Json => {
    const earlier = own(one, key)
    return isJsonMap(earlier) && isJsonMap(value) ? merged(earlier, value) : value
  })
