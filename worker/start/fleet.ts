import { z } from 'zod'
import { InputError } from '../../activities/common/failure.ts'
import { durationRule, parseDuration } from '../../dsl/util/duration.ts'
import type { Inventory } from '../../dsl/inventory/inventory.ts'
import { suggest } from '../../dsl/util/near.ts'
import type { Json, Program } from '../../dsl/program/program.ts'
import { selectClusters } from '../../dsl/inventory/select-clusters.ts'
import type { FleetLoaded } from '../../workflows/contract/run-api.ts'
import { type Loaded, type LoadOptions, loadRunbook } from './load.ts'
import { readRunbooks } from '../runbooks/runbooks.ts'
import { anySystem, systemOf, routineRunbooks } from '../../dsl/systems.ts'
import { compiledOnce } from '../runbooks/compiled-once.ts'

/**
 * Validates a fleet request. Checks the runbook's inputs for every cluster up front, so that the fleet changes nothing
 * if any input is invalid. Throws `InputError` listing all problems.
 */
export async function loadFleet(
  input: Json,
  options: Omit<LoadOptions, 'runbook' | 'inputs'>,
  isScheduled = false,
): Promise<Omit<FleetLoaded, 'loaded'> & { readonly loaded: Loaded }> {
  const request = requestIn(input)
  const { runbook, inputs = {}, atOnce = 1, soak = '0s' } = request
  refuseUnfit(compiledOnce(runbook, await readRunbooks(options.directories), options.catalogue).program)
  const clusters = inOrder(request, options.inventory)
  const problems = new Set<string>()
  let first: Loaded | undefined
  for (const cluster of clusters) {
    try {
      const loaded = await loadRunbook({ ...options, runbook, inputs: { ...inputs, cluster } })
      first ??= loaded
    } catch (error) {
      if (!(error instanceof InputError)) throw error
      problems.add(error.message)
    }
  }
  if (first === undefined || problems.size > 0) throw new InputError([...problems].join('\n'))
  const title = `${first.program.title}, on ${clusters.length} ${clusters.length === 1 ? 'cluster' : 'clusters'}`
  const loaded = { hash: first.hash, program: { ...first.program, title }, inputs }
  const [system = anySystem, other] = new Set(
    clusters.map((name) => systemOf(options.inventory.clusters[name])),
  )
  const health = healthOf(parseDuration(soak) ?? 0, (other ? anySystem : system).actions.health)
  const isHarmless =
    request.soak === undefined && (routineRunbooks.includes(runbook) || first.program.effect === 'read')
  const { keepGoing = isScheduled && isHarmless && request.canary === undefined } = request
  const mode = keepGoing && { keepGoing, ...(isHarmless && { isRoutine: isHarmless }) }
  return { runbook, clusters, inputs, atOnce, health, loaded, ...mode }
}

const requestSchema = z.strictObject({
  runbook: z.string().min(1),
  clusters: z.union([z.string(), z.array(z.string())]),
  inputs: z.record(z.string(), z.json()).optional(),
  atOnce: z.int().min(1).max(100).optional(),
  keepGoing: z.boolean().optional(),
  canary: z.string().optional(),
  soak: z
    .string()
    .refine((text) => parseDuration(text) !== undefined, { error: durationRule })
    .optional(),
})

/** A `FleetRequest`. */
type Request = z.output<typeof requestSchema>

function requestIn(input: Json): Request {
  const checked = requestSchema.safeParse(input)
  if (checked.success) return checked.data
  const wrong = checked.error.issues.map(
    ({ path, message }) => `${path.map(String).join('.') || 'the input'}: ${message}`,
  )
  throw new InputError(
    `Invalid fleet input. Expected {"runbook", "clusters", "inputs", "atOnce", "canary", "soak", "keepGoing"}. Nothing was changed.\n${wrong.join('\n')}`,
  )
}

/** Returns the selected clusters by name, with the canary first. */
function inOrder({ clusters, canary }: Request, inventory: Inventory): readonly string[] {
  const selected = selectClusters(clusters, inventory.clusters)
  if (!selected.ok) throw new InputError(`${selected.message} Nothing was changed.`)
  const { names } = selected
  if (canary === undefined) return names
  if (!names.includes(canary))
    throw new InputError(
      `The canary "${canary}" is not one of the selected clusters. ${suggest(canary, names) ?? ''} Nothing was changed.`,
    )
  return [canary, ...names.filter((name) => name !== canary)]
}

/** Throws `InputError` if a runbook cannot run on several clusters. */
function refuseUnfit({ name, inputs, quorum, cluster, lock, effect }: Program): void {
  if (inputs['cluster']?.type !== 'cluster')
    throw new InputError(`${name} has no "cluster" input, so it cannot run on a fleet.`)
  if (cluster === undefined && (lock !== undefined || effect !== 'read'))
    throw new InputError(
      `${name} does not lock a cluster, so it cannot run on a fleet. Start it with \`quorate run\`.`,
    )
  if (quorum === 'lost')
    throw new InputError(`${name} is for a cluster that has lost quorum. Run it on that cluster only.`)
}

const settlesWithinMs = 2 * 60_000

function healthOf(stableMs: number, action: string): FleetLoaded['health'] {
  const source = 'gate.healthy && gate.problems.size() == 0'
  return {
    action,
    gate: {
      until: { source, at: { line: 1, column: 1 }, roots: ['gate'] },
      scope: {},
      everyMs: 1000,
      stableMs,
      timeoutMs: stableMs + settlesWithinMs,
    },
  }
}
