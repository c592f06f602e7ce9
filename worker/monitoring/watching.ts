import { setTimeout as sleep } from 'node:timers/promises'
import { collect, inOrder } from '../../activities/common/in-order.ts'
import type { RecordPort } from '../../activities/engine/action/record.ts'
import type { Hosts } from '../../activities/host/ssh/hosts.ts'
import type { Archive } from '../../audit/record/archive.ts'
import type { Cluster } from '../../dsl/inventory/inventory.ts'
import { messageOf } from '../../dsl/util/text.ts'
import { withResponseTimeout } from './answer-within.ts'
import type { Configuration, WorkerAddress } from '../settings/configuration.ts'
import { watchedClusters, readWholeTimes } from '../steps/continuous-backup.ts'
import { followRecord, type RecordFollower } from '../record/follow-record.ts'
import { keepChecking, readiness, type WorkerHealth } from './health.ts'
import { servePaths, type ListenerAnswer } from './listen.ts'
import type { WorkerLog } from './log.ts'
import { measureHosts, measureRecord, measureSteps } from './measure.ts'
import { createWorkerMetrics, type GaugedState } from './metrics.ts'
import { type OpenRunSeen, readOpenRuns } from '../locks/open-runs.ts'
import type { WorkerParts } from '../parts.ts'

/** The endpoints at `QUORATE_LISTEN` and the instrumentation that feeds them. */
export type Watching = Awaited<ReturnType<typeof startWatching>>

/** Serves health, readiness and metrics, even before the worker connects. Throws `ConfigurationError`. */
export async function startWatching(
  address: WorkerAddress,
  { temporal: { namespace }, taskQueue, breakGlass }: Configuration,
  log: WorkerLog,
) {
  const health: WorkerHealth = { phase: 'starting', works: new Map() }
  const metrics = await createWorkerMetrics()
  const follower = followRecord((run) => metrics.runEnded(run))
  const end = new AbortController()
  let clusters: readonly Cluster[] = []
  let openRuns: (() => Promise<readonly OpenRunSeen[] | undefined>) | undefined
  let wholeTimes: (() => Promise<GaugedState['changes']>) | undefined
  let schedules: GaugedState['schedules']
  let failedWriteMs = -Infinity
  let isFollowing = true

  const metricsPage = async (): Promise<ListenerAnswer> => {
    const [runs, changes] = await Promise.all([openRuns?.(), wholeTimes?.()])
    const facts = isFollowing ? follower.facts() : undefined
    const state = { health, clusters, facts, runs, changes, schedules, breakGlass: breakGlass !== undefined }
    const text = await metrics.text(state)
    return { status: 200, text, type: 'text/plain; version=0.0.4; charset=utf-8' }
  }
  const listener = await servePaths(
    address,
    new Map([
      ['/healthz', async () => ({ status: 200, text: 'ok\n' })],
      ['/readyz', async () => readiness(health)],
      ['/metrics', metricsPage],
    ]),
  )
  return {
    url: listener.url,
    steps: measureSteps(metrics),
    hosts: (hosts: Hosts) => measureHosts(hosts, metrics),
    record: (record: RecordPort) =>
      measureRecord(record, (outcome, ms) => {
        metrics.write(outcome, ms)
        failedWriteMs = outcome === 'failed' ? performance.now() : -Infinity
      }),
    /** Starts the health checks and resolves after the first round. */
    async polling({ client, environment }: WorkerParts, archive: () => Promise<Archive>) {
      openRuns = sparingly(() => readOpenRuns(client, taskQueue))
      const timesOf = async (name: string) => [name, await readWholeTimes(client, name)] as const
      wholeTimes = sparingly(
        async () => new Map(await collect(inOrder(watchedClusters(clusters), 16, timesOf))),
      )
      const checks = {
        temporal: () => client.workflowService.describeNamespace({ namespace }),
        async record() {
          await (await archive()).blob('0'.repeat(64))
          if (performance.now() - failedWriteMs < 60_000)
            throw new Error('the last write to the audit log failed')
        },
        inventory: async () => void (clusters = Object.values((await environment.inventory()).clusters)),
      }
      await keepChecking(health, checks, { log, signal: end.signal })
      health.phase = 'polling'
      void keepFollowing(follower, archive, end.signal, (why) => {
        if (why !== undefined && isFollowing) log('warn', `Cannot read the audit log for metrics: ${why}`, {})
        isFollowing = why === undefined
      })
    },
    schedules: (all: typeof schedules) => void (schedules = all),
    stopping: () => void (health.phase = 'stopping'),
    close() {
      end.abort()
      return listener.close()
    },
  }
}

async function keepFollowing(
  follower: RecordFollower,
  archive: () => Promise<Archive>,
  signal: AbortSignal,
  onPass: (why: string | undefined) => void,
): Promise<void> {
  const pass = async () => follower.catchUp(await archive(), signal)
  do {
    const why = await pass().then(() => undefined, messageOf)
    if (!signal.aborted) onPass(why)
  } while (await sleep(2000, true, { signal }).catch(() => false))
}

/**
 * Shares one query among all scrapes that arrive while it runs or within two seconds after. Returns undefined on
 * failure or timeout, well within the default Prometheus scrape timeout of 10 s.
 */
function sparingly<Value>(ask: () => Promise<Value>): () => Promise<Value | undefined> {
  let open: Promise<Value> | undefined
  return () => {
    open ??= ask().finally(() => setTimeout(() => (open = undefined), 2000).unref())
    const asked = open
    return withResponseTimeout(4000, () => asked).catch(() => undefined)
  }
}
