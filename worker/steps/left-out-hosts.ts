import { WorkflowExecutionAlreadyStartedError, WorkflowFailedError } from '@temporalio/client'
import { withinTime } from '../../activities/common/within-time.ts'
import type { LeftOutVerdict } from '../../activities/engine/action/background.ts'
import { createReadingContext } from '../../activities/engine/execute/reading-context.ts'
import { pluginOf } from '../../activities/environment.ts'
import type { Cluster, Inventory } from '../../dsl/inventory/inventory.ts'
import { fenceRequester } from '../../dsl/policy/signed.ts'
import { systemOf } from '../../dsl/systems.ts'
import { cached } from '../../dsl/util/cached.ts'
import { messageOf } from '../../dsl/util/text.ts'
import type { RunIdentity } from '../../workflows/contract/ports.ts'
import type { RunMemo, RunResult } from '../../workflows/contract/run-api.ts'
import { ticketOf } from '../admission/identify.ts'
import { announceOnce } from '../notifications/announce-once.ts'
import type { WorkerParts } from '../parts.ts'
import { keepRepeating } from '../repeat.ts'

interface LeftOutHost {
  readonly cluster: Cluster
  readonly host: string
}

type Problem = Extract<LeftOutVerdict, { is: 'problem' }>

interface HostWatch {
  dueMs: number
  /** Since when the host has had problems without a break. */
  sinceMs?: number | undefined
  /** The keys of the notifications about them. */
  readonly told: Set<string>
}

const everyMs = 2000
/** A host that is booting, or an election, looks like a problem for a moment. */
const settleMs = 10_000

const leftOutOf = cached(
  (clusters: Inventory['clusters']): ReadonlyMap<string, LeftOutHost> =>
    new Map(
      Object.values(clusters).flatMap((cluster) =>
        (cluster.leftOut ?? []).map((host) => [`${cluster.name}/${host}`, { cluster, host }] as const),
      ),
    ),
)

/**
 * Watches the hosts under `leftOut`. Fences one that comes back if a recovery's approval covers that, and notifies
 * otherwise. Every worker does this, and workflow IDs keep them from doing anything twice.
 */
export function keepFencingReturned(parts: WorkerParts) {
  const watches = new Map<string, HostWatch & LeftOutHost>()
  const round = async (signal: AbortSignal): Promise<void> => {
    const hosts = leftOutOf((await parts.environment.inventory()).clusters)
    for (const [key, one] of hosts)
      if (!watches.has(key)) watches.set(key, { ...one, dueMs: 0, told: new Set() })
    for (const [key, watch] of watches) {
      if (watch.dueMs > Date.now()) continue
      watch.dueMs = Infinity
      if (!hosts.has(key)) watches.delete(key)
      // A host that is off takes long to fail, and must not hold up the others.
      void (hosts.has(key) ? attend(parts, watch, signal) : resolve(parts, watch).then(() => 0))
        .catch(() => settleMs)
        .then((pauseMs) => (watch.dueMs = Date.now() + pauseMs))
    }
  }
  return keepRepeating(everyMs, round, (why) => parts.say(`Cannot watch the left-out hosts: ${why}`))
}

/** Looks at a host and acts on it. Returns the pause before the next look. */
async function attend(
  parts: WorkerParts,
  watch: HostWatch & LeftOutHost,
  stop: AbortSignal,
): Promise<number> {
  const verdict = await fenceIfApproved(parts, watch, stop).catch((error: unknown): Problem => ({
    is: 'problem',
    code: error instanceof WorkflowFailedError ? 'run-failed' : 'unexamined',
    why: messageOf(error instanceof WorkflowFailedError ? error.cause : error),
  }))
  stop.throwIfAborted()
  if (verdict.is === 'approved') return 0
  if (verdict.is !== 'problem') {
    await resolve(parts, watch)
    return verdict.is === 'fenced' ? settleMs / 2 : 0
  }
  const lastedMs = Date.now() - (watch.sinceMs ??= Date.now())
  if (lastedMs >= settleMs) await raise(parts, watch, verdict)
  // Each failed run stays in the audit log.
  return verdict.code === 'run-failed' ? Math.min(lastedMs, 3_600_000) : Math.min(lastedMs / 20, 60_000)
}

/** Returns `approved` if it was another run's turn. */
async function fenceIfApproved(parts: WorkerParts, watch: LeftOutHost, stop: AbortSignal) {
  const [{ host }, cluster, run] = [watch, watch.cluster.name, identityOf(watch)]
  const examine = async (signal: AbortSignal): Promise<LeftOutVerdict> => {
    const context = await createReadingContext(parts.environment, { run }, signal)
    return (await pluginOf(watch.cluster)?.examineLeftOut?.(context, { cluster, host })) ?? { is: 'away' }
  }
  const late = () => new Error('It could not be examined within two minutes.')
  const verdict = await withinTime({ ms: 120_000, signal: stop }, examine, late)
  if (verdict.is !== 'approved') return verdict
  const stuck = () => new Error(`The run ${run.id} has not finished within three minutes.`)
  const fence = (signal: AbortSignal) =>
    parts.client.withAbortSignal(signal, () => runFence(parts, watch, verdict.recovery))
  return (await withinTime({ ms: 180_000, signal: stop }, fence, stuck))
    ? ({ is: 'fenced' } as const)
    : verdict
}

/** Returns false if it has waited for another run instead. */
async function runFence(parts: WorkerParts, watch: LeftOutHost, recovery: string): Promise<boolean> {
  const { client, taskQueue, authority, say } = parts
  const { id: workflowId, runbook } = identityOf(watch)
  const inputs = { cluster: watch.cluster.name, host: watch.host }
  const reason = `${watch.host} is back, and ${recovery} left it out`
  const memo: RunMemo = { by: fenceRequester, reason, proof: { ticket: true } }
  await authority.ledger.issueTicket(ticketOf(workflowId, runbook, inputs))
  try {
    const options = { workflowId, taskQueue, args: [inputs], memo: { ...memo } }
    const { outputs }: RunResult = await client.workflow.execute(runbook, options)
    const { message } = outputs
    if (typeof message === 'string' && message !== '') say(message)
    return true
  } catch (error) {
    if (!(error instanceof WorkflowExecutionAlreadyStartedError)) throw error
    await client.workflow.result(workflowId).catch(() => undefined)
    return false
  }
}

/** One ID per cluster makes the runs take turns, so the last one sees every write of the old quorum. */
function identityOf({ cluster }: LeftOutHost): RunIdentity {
  const { fence: runbook = '' } = systemOf(cluster)
  return { id: `${runbook}-${cluster.name}`, key: '', runbook, hash: '', cluster: cluster.name }
}

/** Notifies about a problem once a day. */
async function raise(parts: WorkerParts, watch: HostWatch & LeftOutHost, { code, why }: Problem) {
  const { cluster, host, told } = watch
  const key = `left-out/${cluster.name}/${host}/${code}/${new Date().toISOString().slice(0, 10)}`
  if (told.has(key)) return
  const text = `${host} ${code === 'unexamined' ? 'may be' : 'is'} back after ${cluster.name} continued without it, and has not been fenced. ${why} Old members can serve stale data, and a majority of them accepts writes. Run: quorate run ${systemOf(cluster).runbooks.inspect} -c ${cluster.name}`
  parts.say(text)
  await announce(parts, watch, key, { text, isOver: false })
  told.add(key)
}

async function resolve(parts: WorkerParts, watch: HostWatch & LeftOutHost): Promise<void> {
  const [key] = watch.told
  const text = `${watch.host} is fenced, offline or no longer left out of ${watch.cluster.name}.`
  if (key !== undefined) await announce(parts, watch, `${key}/over`, { text, isOver: true })
  watch.told.clear()
  watch.sinceMs = undefined
}

const announce = (
  { client, taskQueue }: WorkerParts,
  watch: LeftOutHost,
  name: string,
  { text, isOver }: { readonly text: string; readonly isOver: boolean },
): Promise<void> =>
  announceOnce(client, taskQueue, name, {
    run: identityOf(watch),
    step: '',
    text,
    name,
    problem: { key: `left-out/${watch.cluster.name}/${watch.host}`, isOver },
    ...(!isOver && { event: 'failed' }),
  })
