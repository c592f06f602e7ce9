import { AsyncLocalStorage } from 'node:async_hooks'
import { setTimeout as sleep } from 'node:timers/promises'
import { CompleteAsyncError, Context } from '@temporalio/activity'
import { ActivityCancelledError, ActivityNotFoundError } from '@temporalio/client'
import { ApplicationFailure } from '@temporalio/common'
import type { Inventory } from '../../dsl/inventory/inventory.ts'
import { messageOf } from '../../dsl/util/text.ts'
import { continuousBackupId } from '../../workflows/contract/continuous-backup.ts'
import type { NotifyRequest } from '../../workflows/contract/notices.ts'
import { startSnapshot, timesIn } from './continuous-backup.ts'
import { ownLocks } from '../locks/holder.ts'
import type { WorkerParts } from '../parts.ts'
import { notifyChannels } from '../notifications/notify.ts'
import type { CompleteUntilTimes, ContinuousPorts } from '../../activities/engine/action/background.ts'
import { pluginOf } from '../../activities/environment.ts'
import { own } from '../../dsl/util/json.ts'
import { verdictFigures } from '../monitoring/verdict-figures.ts'

/** One attempt of the `quorate.changes` activity. */
interface Assignment {
  readonly token: Uint8Array
  readonly timeoutMs: number
  /** When Temporal last confirmed that the attempt is the current one. */
  confirmedMs: number
}

interface Follower {
  assignment: Assignment
  readonly stop: AbortController
  whole: CompleteUntilTimes
  verdict: Readonly<Record<string, number>>
  /** The unresolved problems, and when each was raised. */
  readonly problems: Map<string, number>
}

/**
 * Heartbeats carry each destination's progress and any open problems. The next worker can then resolve the problems.
 */
const problemPrefix = 'problem:'

/**
 * The continuous backups, and the watch over the backups of all other clusters, running on a worker. Each backup is an asynchronously completed Temporal activity, so it does
 * not use an activity slot that steps need. A backup stops only when Temporal reports that the attempt is over.
 * Source: https://docs.temporal.io/activity-execution#asynchronous-activity-completion.
 */
export class Followers {
  readonly #parts: WorkerParts
  readonly #running = new Map<string, Follower>()
  readonly #ends = new Set<Promise<void>>()
  /** Runs code outside the activity's context, which a follower must not inherit because it outlives the activity. */
  readonly #outside = AsyncLocalStorage.snapshot()
  #inventory: { readonly atMs: number; readonly value: Promise<Inventory> } | undefined

  constructor(parts: WorkerParts) {
    this.#parts = parts
  }

  has(cluster: string): boolean {
    return this.#running.has(cluster)
  }

  /** Implements the `quorate.changes` activity. */
  take(cluster: string): never {
    const { taskToken, heartbeatTimeoutMs = 30_000, heartbeatDetails } = Context.current().info
    const assignment = { token: taskToken, timeoutMs: heartbeatTimeoutMs, confirmedMs: Date.now() }
    const running = this.#running.get(cluster)
    if (running && !running.stop.signal.aborted) running.assignment = assignment
    else {
      const told = Object.entries(timesIn(heartbeatDetails))
      const problems = new Map(told.filter(([key]) => key.startsWith(problemPrefix)))
      const follower = {
        assignment,
        stop: new AbortController(),
        whole: {},
        verdict: Object.fromEntries(told.filter(([key]) => key.startsWith('taken:'))),
        problems,
      }
      this.#running.set(cluster, follower)
      const ended = this.#outside(() => this.#follow(cluster, follower)).finally(() =>
        this.#ends.delete(ended),
      )
      this.#ends.add(ended)
    }
    throw new CompleteAsyncError()
  }

  /** Flushes the followers and hands them over to the next worker. */
  async close(): Promise<void> {
    for (const { stop } of this.#running.values()) stop.abort()
    await Promise.all(this.#ends)
  }

  async #follow(cluster: string, follower: Follower): Promise<void> {
    const { client, taskQueue, environment, say } = this.#parts
    const { signal } = follower.stop
    const beating = this.#keepAssignment(follower)
    const error = await backUp(cluster, {
      environment: { ...environment, inventory: () => this.#readInventory() },
      signal,
      onProgress: (whole) => (follower.whole = whole),
      onVerdict: (verdict) => (follower.verdict = verdictFigures(verdict, follower.verdict)),
      openProblems: () => [...follower.problems.keys()].map((key) => key.slice(problemPrefix.length)),
      raise: (problem, text) => this.#tell(cluster, follower, { problem, text, isOver: false }),
      resolve: (problem, text) => this.#tell(cluster, follower, { problem, text, isOver: true }),
      isAlone: () => Date.now() - follower.assignment.confirmedMs < follower.assignment.timeoutMs,
      isLocked: async () =>
        (await client.withDeadline(Date.now() + 3000, () => ownLocks(client, taskQueue).holder(cluster))) !==
        undefined,
      takeSnapshot: (reason) => startSnapshot(this.#parts, cluster, reason),
    }).then(
      () => (signal.aborted ? 'The worker handed over the continuous backup.' : undefined),
      (failure: unknown) => {
        say(`The continuous backup of ${cluster} failed and will restart: ${messageOf(failure)}`)
        return 'The continuous backup failed. See the worker log.'
      },
    )
    for (const key of error === undefined ? follower.problems.keys() : []) {
      const text = `${cluster} is no longer in the inventory.`
      this.#tell(cluster, follower, { problem: key.slice(problemPrefix.length), text, isOver: true })
    }
    follower.stop.abort()
    if (this.#running.get(cluster) === follower) this.#running.delete(cluster)
    await beating
    const { token } = follower.assignment
    const end = async () => {
      if (error === undefined) return client.activity.complete(token, undefined)
      await client.activity.heartbeat(token, detailsOf(follower))
      return client.activity.fail(token, ApplicationFailure.retryable(error))
    }
    // If this fails, the attempt times out.
    await client.withDeadline(Date.now() + 3000, end).catch(() => undefined)
  }

  /** Sends only three heartbeats per heartbeat timeout, because Temporal Cloud bills for each one. */
  async #keepAssignment(follower: Follower): Promise<void> {
    const { client } = this.#parts
    const { signal } = follower.stop
    for (let pauseMs = 1000; await sleep(pauseMs, true, { signal }).catch(() => false);) {
      const [{ assignment }, sentMs] = [follower, Date.now()]
      try {
        await client.withDeadline(sentMs + assignment.timeoutMs / 3, () =>
          client.withAbortSignal(AbortSignal.any([signal]), () =>
            client.activity.heartbeat(assignment.token, detailsOf(follower)),
          ),
        )
        assignment.confirmedMs = sentMs
      } catch (error) {
        const isOver = error instanceof ActivityNotFoundError || error instanceof ActivityCancelledError
        if (isOver && follower.assignment === assignment) follower.stop.abort()
      }
      pauseMs = Math.max(0, sentMs + assignment.timeoutMs / 3 - Date.now())
    }
  }

  /** Reads the inventory at most once a second for all followers. */
  #readInventory(): Promise<Inventory> {
    if (Date.now() - (this.#inventory?.atMs ?? 0) > 1000) this.#inventory = undefined
    return (this.#inventory ??= { atMs: Date.now(), value: this.#parts.environment.inventory() }).value
  }

  /** Sends one notification when a problem starts and one when it is resolved. */
  #tell(cluster: string, { problems }: Follower, { problem, text, isOver }: Telling): void {
    const { channels, ui, say } = this.#parts
    const key = `${problemPrefix}${problem}`
    if (problems.has(key) !== isOver) return
    if (isOver) problems.delete(key)
    else problems.set(key, Date.now())
    say(text)
    const run = { id: continuousBackupId(cluster), key: '', runbook: 'continuous backup', hash: '', cluster }
    const about = { key: `${run.id}/${problem}`, isOver }
    const request: NotifyRequest = {
      run,
      step: '',
      text,
      name: `${run.id}/${Date.now()}`,
      problem: about,
      ...(!isOver && { event: 'failed' }),
    }
    void notifyChannels(request, channels, { ui: ui.base === '' ? undefined : ui }).then(({ failed }) =>
      failed.forEach(({ channel, reason }) =>
        say(`${channel} was not notified about the continuous backup of ${cluster}: ${reason}`),
      ),
    )
  }
}

async function backUp(name: string, ports: ContinuousPorts): Promise<void> {
  const cluster = own((await ports.environment.inventory()).clusters, name)
  const follow = pluginOf(cluster)?.keepBackups
  if (follow) await follow(name, ports)
  else if (cluster?.backup?.continuous)
    throw new Error(
      'This kind of cluster has no continuous backup. Remove backup.continuous from its inventory.',
    )
}

interface Telling {
  readonly problem: string
  readonly text: string
  readonly isOver: boolean
}

const detailsOf = ({ whole, verdict, problems }: Follower) => ({
  ...whole,
  ...verdict,
  ...Object.fromEntries(problems),
})
