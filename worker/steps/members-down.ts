import type { Environment } from '../../activities/engine/action/environment.ts'
import { createReadingContext } from '../../activities/engine/execute/reading-context.ts'
import type { Store } from '../../audit/record/store.ts'
import { type Json, own, recordOf } from '../../dsl/util/json.ts'
import type { RunStatus } from '../../workflows/contract/run-api.ts'
import { describeActiveRun } from '../locks/describe.ts'
import { withResponseTimeout } from '../monitoring/answer-within.ts'
import type { WorkerParts } from '../parts.ts'

/** Records that a run has started a step that takes a host's member out of service. */
export interface Takedown {
  /** The workflow ID. */
  readonly run: string
  readonly key: string
  readonly cluster: string
  readonly host: string
}

/** A member that is not known to be healthy again. */
export interface MemberDown extends Takedown {
  readonly member: string
  /** True if the run is paused or waiting for a decision, so it will not bring the member back on its own. */
  readonly stands: boolean
}

/** Returns the takedown caused by a `disrupt` step. Empty if the step does not specify a host and cluster. */
export function takedownOf(
  run: { readonly id: string; readonly key: string; readonly cluster?: string | undefined },
  input: Json,
): readonly Takedown[] {
  const { host, cluster: named } = recordOf(input)
  const cluster = typeof named === 'string' && named !== '' ? named : run.cluster
  return typeof host === 'string' && cluster !== undefined
    ? [{ run: run.id, key: run.key, cluster, host }]
    : []
}

/** Reads the takedowns of all active runs from the audit log, including those on other workers or before a restart. */
export async function readTakedowns(store: Store): Promise<readonly Takedown[]> {
  const found: Takedown[] = []
  const { runs } = await store.runs({ outcome: 'open', limit: 1000 })
  for (const { run: key, workflow: id, began } of runs)
    for await (const { event } of store.events(key))
      if (event.name === 'action.begun' && event.data.effect === 'disrupt')
        found.push(...takedownOf({ id, key, cluster: began?.cluster }, event.data.with))
  return found
}

/**
 * Queries Temporal and the clusters to find which of these members are still down in active runs. If there is no
 * response, assumes that the run is still working and the member is still down.
 */
export async function findMembersDown(
  takedowns: readonly Takedown[],
  parts: WorkerParts,
): Promise<readonly MemberDown[]> {
  const groups = new Map<string, Map<string, Takedown>>()
  for (const one of takedowns) {
    const group = `${one.key} ${one.cluster}`
    groups.set(group, (groups.get(group) ?? new Map<string, Takedown>()).set(one.host, one))
  }
  return (await Promise.all([...groups.values()].map((group) => downIn([...group.values()], parts)))).flat()
}

async function downIn(ofRun: readonly Takedown[], parts: WorkerParts): Promise<readonly MemberDown[]> {
  const [first] = ofRun
  if (first === undefined) return []
  const state = await withResponseTimeout(askMs, () => stateOf(first, parts)).catch(() => 'works' as const)
  if (state === 'over') return []
  const { environment } = parts
  const [inventory, healthy] = await Promise.all([
    environment.inventory().catch(() => undefined),
    readHealthyMembers(environment, first, askMs),
  ])
  const stands = state === 'stands'
  if (inventory === undefined)
    return ofRun.map((one) => ({ ...one, member: `the member on ${one.host}`, stands }))
  // The inventory lists a moved member on its old host until the member is back up.
  const members = Object.entries(own(inventory.clusters, first.cluster)?.members ?? {})
  return ofRun.flatMap((one) =>
    members
      .filter(([name, host]) => host === one.host && !healthy.includes(name))
      .map(([member]) => Object.assign({ member, stands }, one)),
  )
}

const askMs = 5000

/** Returns the members of a run's cluster that are known to be healthy. Empty if there is no response in time. */
export function readHealthyMembers(
  environment: Environment,
  { run: id, key, cluster }: Omit<Takedown, 'host'>,
  timeoutMs: number,
): Promise<readonly string[]> {
  return withResponseTimeout(timeoutMs, async (signal) => {
    const run = { id, key, runbook: '', hash: '', cluster }
    const context = await createReadingContext(environment, { run }, signal)
    return (await context.members(cluster)).filter(({ healthy }) => healthy).map(({ name }) => name)
  }).catch(() => [])
}

async function stateOf(
  { run, key }: Takedown,
  { client, taskQueue }: WorkerParts,
): Promise<'over' | 'stands' | 'works'> {
  if ((await describeActiveRun(client, run, key))?.taskQueue !== taskQueue) return 'over'
  const { view } = await client.workflow.getHandle(run).query<RunStatus>('status')
  return view.phase === 'waiting' || view.phase === 'paused' ? 'stands' : 'works'
}
