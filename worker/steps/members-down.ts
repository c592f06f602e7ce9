import { type Client, WorkflowNotFoundError } from '@temporalio/client'
import type { Environment } from '../../activities/engine/action/environment.ts'
import { createReadingContext } from '../../activities/engine/execute/reading-context.ts'
import type { Store } from '../../audit/record/store.ts'
import { type Json, own, recordOf } from '../../dsl/util/json.ts'
import type { RunStatus } from '../../workflows/contract/run-api.ts'
import { answerWithin } from '../monitoring/answer-within.ts'

/** A run has begun a step that takes the member on a host out of service. */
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
  /** The run is paused or waits for a person, so it will not bring the member back by itself. */
  readonly stands: boolean
}

/** Returns what a step with the effect `disrupt` takes down. Nothing if it names no host of a cluster. */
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

/** Reads the takedowns of all open runs. The record also has those of other workers, and from before a restart. */
export async function readTakedowns(store: Store): Promise<readonly Takedown[]> {
  const found: Takedown[] = []
  const { runs } = await store.runs({ outcome: 'open', limit: 1000 })
  for (const { run: key, workflow: id, began } of runs)
    for await (const { event } of store.events(key))
      if (event.name === 'action.begun' && event.data.effect === 'disrupt')
        found.push(...takedownOf({ id, key, cluster: began?.cluster }, event.data.with))
  return found
}

export interface DownSources {
  readonly client: Client
  readonly taskQueue: string
  readonly environment: Environment
}

/**
 * Asks Temporal and the clusters which of these members are still down, in runs that are still open. Without an answer
 * a run counts as at work, and a member as down.
 */
export async function findMembersDown(
  takedowns: readonly Takedown[],
  sources: DownSources,
): Promise<readonly MemberDown[]> {
  const groups = new Map<string, Map<string, Takedown>>()
  for (const one of takedowns) {
    const group = `${one.key} ${one.cluster}`
    groups.set(group, (groups.get(group) ?? new Map<string, Takedown>()).set(one.host, one))
  }
  return (await Promise.all([...groups.values()].map((group) => downIn([...group.values()], sources)))).flat()
}

async function downIn(ofRun: readonly Takedown[], sources: DownSources): Promise<readonly MemberDown[]> {
  const [first] = ofRun
  if (first === undefined) return []
  const state = await answerWithin(askMs, () => stateOf(first, sources)).catch(() => 'works' as const)
  if (state === 'over') return []
  const { environment } = sources
  const [inventory, seen] = await Promise.all([
    environment.inventory().catch(() => undefined),
    answerWithin(askMs, async (signal) => {
      const run = { id: first.run, key: first.key, runbook: '', hash: '', cluster: first.cluster }
      return (await createReadingContext(environment, { run }, signal)).members(first.cluster)
    }).catch(() => undefined),
  ])
  const stands = state === 'stands'
  if (inventory === undefined)
    return ofRun.map((one) => ({ ...one, member: `the member on ${one.host}`, stands }))
  // The inventory has a moved member on its former host until the member is back.
  const members = Object.entries(own(inventory.clusters, first.cluster)?.members ?? {})
  return ofRun.flatMap((one) =>
    members
      .filter(([name, host]) => host === one.host && !seen?.some((it) => it.name === name && it.healthy))
      .map(([member]) => Object.assign({ member, stands }, one)),
  )
}

const askMs = 5000

async function stateOf(
  { run, key }: Takedown,
  { client, taskQueue }: DownSources,
): Promise<'over' | 'stands' | 'works'> {
  const handle = client.workflow.getHandle(run)
  try {
    const found = await handle.describe()
    const isOurs = found.raw.workflowExecutionInfo?.firstRunId === key && found.taskQueue === taskQueue
    if (!isOurs || found.status.name !== 'RUNNING') return 'over'
  } catch (error) {
    if (error instanceof WorkflowNotFoundError) return 'over'
    throw error
  }
  const { view } = await handle.query<RunStatus>('status')
  const stands = view.phase === 'waiting' || view.phase === 'paused'
  return stands ? 'stands' : 'works'
}
