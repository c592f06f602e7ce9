import { createHash, randomUUID } from 'node:crypto'
import { existsSync, mkdirSync, readdirSync, readFileSync, renameSync, writeFileSync } from 'node:fs'
import { dirname, join, resolve } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { activityInfo, Context } from '@temporalio/activity'
import type { WorkflowHandle, WorkflowHandleWithFirstExecutionRunId } from "@temporalio/client"
import { ApplicationFailure } from '@temporalio/common'
import { TestWorkflowEnvironment } from '@temporalio/testing'
import { bundleWorkflowCode, DefaultLogger, Runtime, Worker, type WorkflowBundle } from '@temporalio/worker'
import type { GuardName } from '../../dsl/policy/guards.ts'
import type { Json, Program } from '../../dsl/program/program.ts'
import { findOpening, type OpeningRequest } from '../../dsl/expression/waited-time.ts'
import { createBinaryFinder } from '../../lab/programs/binaries.ts'
import type { NotifyRequest } from '../../workflows/contract/notices.ts'
import type { Channels } from '../../worker/notifications/channels.ts'
import { findLockHolder } from '../../worker/locks/holder.ts'
import { readHostLocks } from '../../worker/locks/host-locks.ts'
import type { HostLocksRequest } from '../../workflows/contract/lock.ts'
import { notifyChannels } from '../../worker/notifications/notify.ts'
import type { EvidenceRequest, HolderRequest, LoadedRun, LoadRequest, RunMemo, RunStatus } from '../../workflows/contract/run-api.ts'
import type { ClusterSnapshot, Durations, Preview } from '../../workflows/contract/plan.ts'
import type { ActionRequest, MonitorRequest } from '../../workflows/contract/ports.ts'
import { eventually, patienceMs } from '../support/until.ts'
import { workflowTime } from '../../worker/settings/workflow-time.ts'

/** A Temporal server and a worker with the workflows of Quorate and simulated actions, for one test file. */
export interface TemporalWorld {
  readonly env: TestWorkflowEnvironment
  readonly taskQueue: string
  /** The calls of actions, in order. */
  readonly calls: readonly ActionRequest[]
  /** The entries that runs recorded, in order. */
  readonly written: EvidenceRequest['entries']
  /** Sets an action's implementation. By default, the action returns `{}`. */
  on(action: string, act: Act): void
  /** The requests that started the monitors running alongside the steps, in order. */
  readonly besides: readonly MonitorRequest[]
  /** Sets the monitors' implementation. By default, each counts one write. */
  onBeside(act: ActBeside): void
  /** Sets the state of all clusters. By default, a cluster has one member. */
  onCluster(now: () => ClusterSnapshot): void
  /** Adds a program, which runs can then use by its name. */
  offer(program: Program, inputs?: Readonly<Record<string, Json>>, more?: Partial<LoadedRun>): void
  /** True if runs set search attributes from now on. */
  attributes: boolean
  start(runbook: string, options?: StartOptions): Promise<WorkflowHandleWithFirstExecutionRunId>
  /** Stops the worker and starts another one. */
  restart(): Promise<void>
  close(): Promise<void>
}

export type Act = (request: ActionRequest, context: Context, attempt: number) => Promise<Json> | Json

export type ActBeside = (request: MonitorRequest, context: Context) => Promise<Json>

/** A monitor that runs until it is cancelled, and then returns one write more than the previous one. */
export async function untilCancelled({ cluster, probe, before }: MonitorRequest, context: Context): Promise<Json> {
  const beat = setInterval(() => context.heartbeat(), 100)
  await context.cancelled.catch(() => undefined).finally(() => clearInterval(beat))
  const acknowledged = (before?.writes.acknowledged ?? 0) + 1
  return probe ? measuredOnce(cluster, acknowledged) : null
}

export const oneMember: ClusterSnapshot = {
  model: {
    leader: 'm1',
    members: [{ name: 'm1', id: '1', host: 'h1', learner: false, up: true, version: '3.6.16' }],
  },
  fingerprint: { clusterId: 'c', members: [], alarms: [], downgradeTo: '', inventory: 'i' },
}

export function measuredOnce(cluster: string, acknowledged: number): Json {
  const figures = { acknowledged, failed: {}, longestGapMs: 0, unavailableMs: 0 }
  return { cluster, sinceMs: 0, untilMs: 0, notMeasuredMs: 0, writes: figures, reads: figures }
}

export interface StartOptions {
  readonly id?: string
  readonly input?: Json
  readonly memo?: RunMemo
}

/** Returns a failure as actions throw it. */
export function failing(
  type: 'ActionError' | 'UnknownOutcomeError' | 'RefusedError',
  message: string,
  guard?: GuardName,
): ApplicationFailure {
  const kind = { ActionError: 'failed', UnknownOutcomeError: 'unknown', RefusedError: 'refused' }[type]
  return ApplicationFailure.create({ message, type, nonRetryable: true, details: [{ kind, ...(guard && { guard }) }] })
}

let bundled: Promise<WorkflowBundle> | undefined

const root = resolve(__dirname, '../..')

/** Returns the bundle of the workflows. It is cached in a file until a source changes, because bundling takes seconds. */
export function workflowBundle(): Promise<WorkflowBundle> {
  bundled ??= cachedBundle()
  return bundled
}

async function cachedBundle(): Promise<WorkflowBundle> {
  const file = join(root, '.quorate/test-workflow-bundle.json')
  const madeOf = sourcesHash()
  if (existsSync(file)) {
    const cached = JSON.parse(readFileSync(file, 'utf8')) as { readonly madeOf: string; readonly bundle: WorkflowBundle }
    if (cached.madeOf === madeOf) return cached.bundle
  }
  const bundle = await bundleWorkflowCode({
    workflowsPath: join(root, 'workflows/index.ts'),
    workflowInterceptorModules: [join(root, 'workflows/decisions/sender.ts')],
    logger: new DefaultLogger('ERROR'),
  })
  mkdirSync(dirname(file), { recursive: true })
  writeFileSync(`${file}.${process.pid}`, JSON.stringify({ madeOf, bundle }))
  renameSync(`${file}.${process.pid}`, file)
  return bundle
}

/** Returns a hash of the sources in the bundle and of the versions of all packages. */
function sourcesHash(): string {
  const hash = createHash('sha256').update(readFileSync(join(root, 'package-lock.json')))
  for (const room of ['dsl', 'workflows'])
    for (const name of readdirSync(join(root, room), { recursive: true, encoding: 'utf8' }).toSorted())
      if (name.endsWith('.ts') && !name.endsWith('.test.ts')) hash.update(`\n${name}\n`).update(readFileSync(join(root, room, name)))
  return hash.digest('hex')
}

/** Hides the warnings of the SDK about activities that fail on purpose. */
export function quiet(): void {
  Runtime.install({ logger: new DefaultLogger('ERROR'), telemetryOptions: { logging: { filter: 'ERROR', forward: {} } } })
}

/** Starts the server and the worker. With `remembers: false` the worker replays the history of a run at every task. */
export async function startTemporalWorld(
  kind: 'devServer' | 'timeSkipping',
  { remembers = true, channels = {} }: { readonly remembers?: boolean; readonly channels?: Channels } = {},
): Promise<TemporalWorld> {
  quiet()
  const [env, bundle] = await Promise.all([serverOf(kind), workflowBundle()])
  const taskQueue = `test-${randomUUID()}`
  // The time-skipping server (1.40) writes the end of an update before earlier commands, and such a history cannot be
  // replayed. Without evidence there are no such commands.
  const onRecord = remembers ? ({ evidence: true } as const) : {}
  const offered = new Map<string, LoadedRun>()
  const acts = new Map<string, Act>()
  let actBeside: ActBeside = untilCancelled
  const cluster = { now: () => oneMember }
  const besides: MonitorRequest[] = []
  const calls: ActionRequest[] = []
  const written: EvidenceRequest['entries'][number][] = []
  const world = { attributes: false }
  const load = ({ runbook, by, inputs }: LoadRequest): LoadedRun => {
    const loaded = offered.get(runbook)
    if (!loaded) throw failing('RefusedError', `no ${runbook}`)
    if (inputs !== null && typeof inputs === 'object' && 'bad' in inputs) {
      throw ApplicationFailure.nonRetryable('bad is no input of this runbook', 'InputError')
    }
    return { ...loaded, by: by ?? 'the starter', attributes: world.attributes }
  }
  const perform = (request: ActionRequest): Promise<Json> | Json => {
    calls.push(request)
    const { activityType, attempt } = activityInfo()
    return acts.get(activityType)?.(request, Context.current(), attempt) ?? {}
  }
  const beside = (request: MonitorRequest): Promise<Json> => {
    besides.push(request)
    return actBeside(request, Context.current())
  }
  const workerFor = (actions: readonly string[]): Promise<Worker> =>
    Worker.create({
      connection: env.nativeConnection,
      taskQueue,
      identity: 'test quorate/0.5.0',
      workflowBundle: bundle,
      ...workflowTime,
      activities: {
        ...Object.fromEntries(actions.map((name) => [name, perform])),
        'quorate.load': load,
        'quorate.evidence': ({ entries }: EvidenceRequest) => void written.push(...entries),
        'quorate.notify': (request: NotifyRequest) => notifyChannels(request, () => Promise.resolve(channels)),
        'quorate.decision': () => ({}),
        'quorate.ticket': () => undefined,
        'quorate.commands': () => '',
        'quorate.opening': async (request: OpeningRequest) => findOpening(request),
        'quorate.cluster': () => cluster.now(),
        'quorate.durations': (): Durations => ({ runs: 1, byStep: { '': 1000, a: 10 } }),
        'quorate.preview': (): Preview => ({ changes: [], complete: true }),
        'quorate.probe': beside,
        'quorate.watch': beside,
        'quorate.hostLocks': (request: HostLocksRequest) => readHostLocks(env.client, request),
        'quorate.holder': (request: HolderRequest) =>
          findLockHolder(env.client, request, {
            signal: Context.current().cancellationSignal,
            heartbeat: () => Context.current().heartbeat(),
          }),
      },
      shutdownGraceTime: '100ms',
      ...(remembers ? {} : { maxCachedWorkflows: 0 }),
      maxHeartbeatThrottleInterval: '200ms',
    })
  let worker = await workerFor(actionNames)
  let ended = worker.run()
  const stop = (): Promise<void> => {
    worker.shutdown()
    return ended
  }
  return {
    env,
    taskQueue,
    calls,
    written,
    get attributes() {
      return world.attributes
    },
    set attributes(known) {
      world.attributes = known
    },
    on: (action, act) => void acts.set(action, act),
    besides,
    onBeside: (act) => void (actBeside = act),
    onCluster: (now) => void (cluster.now = now),
    offer: (program, inputs = {}, more = {}) =>
      void offered.set(program.name, { program, inputs, hash: `hash of ${program.name}`, by: '', attributes: false, heartbeatTimeoutMs: 10_000, inTurns: true, longLoops: true, ...onRecord, ...more }),
    start: (runbook, { id = `${runbook}-${randomUUID()}`, input, memo }: StartOptions = {}) =>
      env.client.workflow.start(runbook, {
        taskQueue,
        workflowId: id,
        args: input === undefined ? [] : [input],
        ...(memo ? { memo: { ...memo } } : {}),
      }),
    async restart() {
      await stop()
      worker = await workerFor(actionNames)
      ended = worker.run()
    },
    async close() {
      await stop()
      await env.teardown()
    },
  }
}

/** The names of all actions that programs of these tests may use. */
export const actionNames = ['quorate.fleet', 'quorate.members', 'quorate.recheck', 'look', 'look.more', 'do', 'do.more', 'undo', 'undo.more', 'cross']

export async function serverOf(kind: 'devServer' | 'timeSkipping'): Promise<TestWorkflowEnvironment> {
  const finder = createBinaryFinder()
  if (kind === 'timeSkipping') {
    const path = await finder.temporalTestServer()
    return TestWorkflowEnvironment.createTimeSkipping({ server: { executable: { type: 'existing-path', path } } })
  }
  const { path } = await finder.temporal()
  return TestWorkflowEnvironment.createLocal({
    server: { executable: { type: 'existing-path', path }, log: { format: 'pretty', level: 'error' } },
  })
}

export const statusOf = (handle: WorkflowHandle): Promise<RunStatus> => handle.query<RunStatus>('status')

/** Waits until a run's status satisfies `holds`. Throws after `timeoutMs` with `what` and the last status. */
export async function untilStatus(
  handle: WorkflowHandle,
  what: string,
  holds: (status: RunStatus) => boolean,
  timeoutMs = patienceMs,
): Promise<RunStatus> {
  const deadline = Date.now() + timeoutMs
  for (;;) {
    const status = await eventually(() => statusOf(handle))
    if (holds(status)) return status
    if (Date.now() > deadline) throw new Error(`Waited ${timeoutMs} ms for ${what}: ${JSON.stringify(status.view)}`)
    await sleep(20)
  }
}

export const untilWaiting = (handle: WorkflowHandle): Promise<RunStatus> =>
  untilStatus(handle, 'the run to wait for a decision', ({ view }) => view.waiting !== undefined)

/** Returns the failure of a run. Throws if it succeeds. */
export async function endOf(handle: WorkflowHandle): Promise<Error> {
  try {
    await handle.result()
  } catch (error) {
    if (error instanceof Error && error.cause instanceof Error) return error.cause
    throw error
  }
  throw new Error('The run succeeded.')
}
