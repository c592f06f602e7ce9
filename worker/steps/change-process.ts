import { setTimeout as sleep } from 'node:timers/promises'
import { targetOf } from '../../dsl/policy/permit.ts'
import { type Closure, closureOf } from '../../dsl/policy/windows.ts'
import type { WindowRequest } from '../../workflows/contract/change-process.ts'
import type { WorkerParts } from '../parts.ts'

/** Returns what keeps a run from disrupting its cluster or these hosts, by the policy as it is now. */
export async function findClosure(
  { run: { runbook, cluster }, hosts }: WindowRequest,
  { authority }: Pick<WorkerParts, 'authority'>,
  atMs = Date.now(),
): Promise<Closure | undefined> {
  const policy = await authority.policy()
  if (!policy?.windows && !policy?.freezes) return undefined
  const inventory = await authority.inventory()
  const target = targetOf({ runbook, hosts, clusters: cluster === undefined ? [] : [cluster] }, inventory)
  return closureOf(policy, target, inventory, atMs)
}

const everyMs = 2000

/** Implements the `quorate.window` activity. It polls, because the policy can be edited meanwhile. */
export async function awaitWindow(
  request: WindowRequest,
  parts: Pick<WorkerParts, 'authority'>,
  signal: AbortSignal,
): Promise<void> {
  const first = await findClosure(request, parts)
  for (let now = first; now !== undefined && now.why === first?.why; now = await findClosure(request, parts))
    await sleep(everyMs, undefined, { signal })
}
