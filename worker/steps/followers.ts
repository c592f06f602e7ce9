import { AsyncLocalStorage } from 'node:async_hooks'
import { setTimeout as sleep } from 'node:timers/promises'
import { CompleteAsyncError, Context } from '@temporalio/activity'
import { ActivityCancelledError, ActivityNotFoundError, type Client } from '@temporalio/client'
import { ApplicationFailure } from '@temporalio/common'
import { z } from 'zod'
import { backUpContinuously, type WholeTimes } from '../../activities/etcd/changes/continuous.ts'
import type { EtcdEnvironment } from '../../activities/etcd/client/environment.ts'
import type { Inventory } from '../../dsl/inventory/inventory.ts'
import { messageOf } from '../../dsl/util/text.ts'
import { continuousBackupId } from '../../workflows/contract/continuous-backup.ts'
import type { NotifyRequest } from '../../workflows/contract/notices.ts'
import type { NoticeResult } from '../../workflows/contract/ports.ts'
import type { Gate } from '../admission/gate.ts'
import { startSnapshot } from './continuous-backup.ts'
import { ownLocks } from '../locks/holder.ts'

export interface FollowerOptions {
  readonly client: Client
  readonly taskQueue: string
  readonly gate: Gate
  readonly environment: EtcdEnvironment
  readonly notify: (request: NotifyRequest) => Promise<NoticeResult>
  readonly say: (line: string) => void
}

/** One attempt of the activity `quorate.changes`. */
interface Assignment {
  readonly token: Uint8Array
  readonly timeoutMs: number
  /** When Temporal last confirmed that the attempt is the current one. */
  confirmedMs: number
}

interface Follower {
  assignment: Assignment
  readonly stop: AbortController
  whole: WholeTimes
  /** The open problems, with the time of each. */
  readonly problems: Map<string, number>
}

/** A heartbeat has the open problems beside the times of the places, so that the next worker resolves them. */
const problemPrefix = 'problem:'

/**
 * The continuous backups of a worker. Temporal assigns each as an activity that completes asynchronously, so it takes no
 * slot from the steps of runs, and ends only when Temporal says that the attempt is over.
 * Source: https://docs.temporal.io/activity-execution#asynchronous-activity-completion.
 */
export class Followers {
  readonly #options: FollowerOptions
  readonly #running = new Map<string, Follower>()
  readonly #ends = new Set<Promise<void>>()
  /** A follower outlives its activity, and must not inherit its context. */
  readonly #outside = AsyncLocalStorage.snapshot()
  #inventory: { readonly atMs: number; readonly value: Promise<Inventory> } | undefined

  constructor(options: FollowerOptions) {
    this.#options = options
  }

  has(cluster: string): boolean {
    return this.#running.has(cluster)
  }

  /** The activity `quorate.changes`. */
  take(cluster: string): never {
    const {
      taskToken: token,
      heartbeatTimeoutMs: timeoutMs = 30_000,
      heartbeatDetails,
    } = Context.current().info
    const assignment = { token, timeoutMs, confirmedMs: Date.now() }
    const running = this.#running.get(cluster)
    if (running && !running.stop.signal.aborted) running.assignment = assignment
    else {
      const told = Object.entries(z.record(z.string(), z.number()).safeParse(heartbeatDetails).data ?? {})
      const problems = new Map(told.filter(([key]) => key.startsWith(problemPrefix)))
      const follower = { assignment, stop: new AbortController(), whole: {}, problems }
      this.#running.set(cluster, follower)
      const ended = this.#outside(() => this.#follow(cluster, follower)).finally(() =>
        this.#ends.delete(ended),
      )
      this.#ends.add(ended)
    }
    throw new CompleteAsyncError()
  }

  /** Stores what the followers have, and hands them to the next worker. */
  async close(): Promise<void> {
    for (const { stop } of this.#running.values()) stop.abort()
    await Promise.all(this.#ends)
  }

  async #follow(cluster: string, follower: Follower): Promise<void> {
    const { client, taskQueue, environment, say } = this.#options
    const { signal } = follower.stop
    const beating = this.#keepAssignment(follower)
    const error = await backUpContinuously(cluster, {
      environment: { ...environment, inventory: () => this.#readInventory() },
      signal,
      onProgress: (whole) => (follower.whole = whole),
      raise: (problem, text) => this.#tell(cluster, follower, { problem, text, isOver: false }),
      resolve: (problem, text) => this.#tell(cluster, follower, { problem, text, isOver: true }),
      isAlone: () => Date.now() - follower.assignment.confirmedMs < follower.assignment.timeoutMs,
      isLocked: async () =>
        (await client.withDeadline(Date.now() + 3000, () => ownLocks(client, taskQueue).holder(cluster))) !==
        undefined,
      takeSnapshot: (reason) => startSnapshot(this.#options, cluster, reason),
    }).then(
      () => (signal.aborted ? 'The worker has handed it on.' : undefined),
      (failure: unknown) => {
        say(`The continuous backup of ${cluster} has failed, and starts again: ${messageOf(failure)}`)
        return 'It has failed. See the log of the worker.'
      },
    )
    for (const key of error === undefined ? follower.problems.keys() : []) {
      const text = `${cluster} no longer has a continuous backup.`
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

  /** Temporal Cloud bills each heartbeat, so there are three in the time after which a worker counts as dead. */
  async #keepAssignment(follower: Follower): Promise<void> {
    const { client } = this.#options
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

  /** All followers share one reading in a second. */
  #readInventory(): Promise<Inventory> {
    if (Date.now() - (this.#inventory?.atMs ?? 0) > 1000) this.#inventory = undefined
    return (this.#inventory ??= { atMs: Date.now(), value: this.#options.environment.inventory() }).value
  }

  /** Tells people once that a problem has begun, and once that it is over. */
  #tell(cluster: string, { problems }: Follower, { problem, text, isOver }: Telling): void {
    const { notify, say } = this.#options
    const key = `${problemPrefix}${problem}`
    if (problems.has(key) !== isOver) return
    if (isOver) problems.delete(key)
    else problems.set(key, Date.now())
    say(text)
    const run = { id: continuousBackupId(cluster), key: '', runbook: 'continuous backup', hash: '', cluster }
    const about = { key: `${run.id}/${problem}`, isOver }
    void notify({
      run,
      step: '',
      text,
      name: `${run.id}/${Date.now()}`,
      problem: about,
      ...(!isOver && { event: 'failed' }),
    }).then(({ failed }) =>
      failed.forEach(({ channel, reason }) =>
        say(`${channel} was not told of the continuous backup of ${cluster}: ${reason}`),
      ),
    )
  }
}

interface Telling {
  readonly problem: string
  readonly text: string
  readonly isOver: boolean
}

const detailsOf = ({ whole, problems }: Follower) => ({ ...whole, ...Object.fromEntries(problems) })
