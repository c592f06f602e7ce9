import { type ChildProcess, spawn } from 'node:child_process'
import { createWriteStream, existsSync, mkdtempSync, readdirSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join, resolve } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { type Client, WorkflowFailedError, type WorkflowHandle } from '@temporalio/client'
import { parse } from 'yaml'
import { type TemporalConnection, openConnection, proofOf } from '../../client/connection.ts'
import { findOwnerKey } from '../../client/owner-key.ts'
import type { Json } from '../../dsl/util/json.ts'
import { bracketed } from '../../dsl/util/address.ts'
import { createBinaryFinder, type EtcdMinor } from '../../lab/programs/binaries.ts'
import { endWithParent } from '../../lab/end-with-parent.ts'
import { createEtcdClient, type EtcdClient, type EtcdTls } from '../../lab/etcd-client.ts'
import { type Lab, startProcessLab } from '../../lab/process.ts'
import { startTemporal, type TemporalServer } from '../../lab/temporal.ts'
import { fill, startWriter, type Writer } from '../../lab/writer.ts'
import type { RunMemo, RunResult, RunStatus } from '../../workflows/contract/run-api.ts'
import { eventually, until } from './until.ts'
import { attributeNames } from '../../worker/monitoring/search-attributes.ts'

const root = resolve(__dirname, '../..')

/** A process lab, a Temporal server and a worker for one test file. */
export interface World {
  readonly lab: Lab
  readonly temporal: TemporalServer
  readonly connection: TemporalConnection
  readonly directory: string
  /** The environment variables with which a worker or a `quorate` command uses this world. */
  readonly environment: Readonly<Record<string, string>>
  readonly worker: ServerProcess
  /** The client endpoints of all hosts, as `HOST:PORT`. */
  readonly endpoints: readonly string[]
  start(inputs: Inputs, memo?: RunMemo): Promise<Started>
  close(): Promise<void>
}

export type Inputs = Readonly<Record<string, unknown>>

export interface Started {
  readonly id: string
  readonly handle: WorkflowHandle
  /** Set if the connection signs as the worker's owner. */
  readonly asOwner?: TemporalConnection
  status(): Promise<RunStatus>
  result(): Promise<RunResult>
}

export interface WorldOptions {
  readonly version?: EtcdMinor
  readonly spares?: number
  readonly members?: number
  /** The names of additional clusters with one member each. */
  readonly singles?: readonly string[]
  readonly worker?: OtherVersion
  /** Keeps the worker's default of acting only for its owner. `connection`, `startRun` and `approve` sign as that owner. */
  readonly owned?: boolean
  /** Bytes that are written into the database at the start, so that a copy takes longer. */
  readonly ballastBytes?: number
  /** Additional environment variables for etcd. */
  readonly etcdSettings?: Readonly<Record<string, string>>
  /** Additional environment variables for the worker and for `quorate` commands. */
  readonly settings?: Readonly<Record<string, string>>
}

export async function startWorld(options: WorldOptions = {}): Promise<World> {
  const { version = '3.6', spares = 1, members = 3, ballastBytes = 0, settings = {} } = options
  const directory = mkdtempSync(join(tmpdir(), 'quorate-world-'))
  const closers: (() => Promise<unknown>)[] = []
  const close = async (): Promise<void> => {
    for (const closer of closers.toReversed()) await closer()
    rmSync(directory, { recursive: true, force: true })
  }
  try {
    const finder = createBinaryFinder()
    const [etcd, temporalBinary] = [await finder.etcd(version), await finder.temporal()]
    const lab = await startProcessLab({
      directory: join(directory, 'lab'),
      programs: etcd,
      members,
      spares,
      singles: options.singles ?? [],
      environment: options.etcdSettings ?? {},
    })
    closers.push(() => lab.stop())
    const temporal = await startTemporal({
      binary: temporalBinary.path,
      logFile: join(directory, 'temporal.log'),
      databaseFile: join(directory, 'temporal.db'),
      searchAttributes: attributeNames,
    })
    closers.push(() => temporal.stop())
    const environment = {
      TEMPORAL_ADDRESS: temporal.address,
      TEMPORAL_NAMESPACE: temporal.namespace,
      QUORATE_INVENTORY: lab.inventory,
      QUORATE_STATE: join(directory, 'state'),
      QUORATE_HEARTBEAT_TIMEOUT: '2s',
      ...(options.owned && { QUORATE_TRUST: '', QUORATE_HOME: join(directory, 'home') }),
      QUORATE_TEMPORAL_UI: temporal.uiUrl,
      ...settings,
    }
    const worker = workerProcess(environment, directory, options.worker)
    await worker.start()
    closers.push(() => worker.stop())
    const connection = await openConnection({
      environment: { ...process.env, ...environment },
      ...(options.owned && { keys: () => ({ owner: findOwnerKey(environment) }) }),
    })
    closers.push(() => connection.close())
    const endpoints = lab.hosts.map(({ address, clientPort }) => `${address}:${clientPort}`)
    if (ballastBytes > 0) await putBallast({ endpoints }, ballastBytes)
    const start = (inputs: Inputs, memo?: RunMemo) => startRun(connection, 'etcd-migrate-node', inputs, memo)
    return { lab, temporal, connection, directory, environment, worker, endpoints, start, close }
  } catch (error) {
    await close()
    throw error
  }
}

let runNumber = 0

export async function startRun(
  connection: TemporalConnection,
  runbook: string,
  inputs: Inputs,
  memo: RunMemo = { by: 'test' },
): Promise<Started> {
  const id = `test-${process.pid}-${++runNumber}`
  await connection.client.workflow.start(runbook, {
    workflowId: id,
    taskQueue: 'quorate',
    args: [inputs],
    memo: {
      ...proofOf(connection, { id, kind: 'run', runbook, inputs: inputs as Json, by: memo.by ?? '' }),
      ...memo,
    },
  })
  return { ...runWithId(connection, id), ...(connection.keys?.().owner && { asOwner: connection }) }
}

/** Returns a run that was started before, by this process or another. */
export function runWithId({ client }: Pick<TemporalConnection, 'client'>, id: string): Started {
  const handle = client.workflow.getHandle(id)
  return {
    id,
    handle,
    status: () => handle.query<RunStatus>('status'),
    result: () => resultOf(handle, client),
  }
}

/** Queries a run's status until a worker responds. A query times out while the worker is busy or starting. */
export const statusOf = (run: Started): Promise<RunStatus> => eventually(() => run.status())

/** Waits for the result of a run. Throws with the run's question if the run is waiting for a decision. */
async function resultOf(handle: WorkflowHandle, client: Client): Promise<RunResult> {
  const ended = new AbortController()
  let query: Promise<RunStatus | undefined> = Promise.resolve(undefined)
  const failWhenWaiting = async (): Promise<never> => {
    while (!ended.signal.aborted) {
      query = handle.query<RunStatus>('status').catch(() => undefined)
      const waiting = (await query)?.view.waiting
      if (waiting) {
        const { failure, approval, ask } = waiting
        const about = JSON.stringify([approval?.harm, approval?.consequences?.map(({ code }) => code)])
        throw new Error(`The run waits: ${failure.summary}: ${failure.message}\nQuestion ${ask}: ${about}`)
      }
      await sleep(3000, undefined, { ref: false })
    }
    return new Promise(() => undefined)
  }
  const result: Promise<RunResult> = client.withAbortSignal(ended.signal, () => handle.result())
  try {
    return await Promise.race([result, failWhenWaiting()])
  } catch (error) {
    // The summary of a test run shows only the start of the stack, and Temporal's own message gives no reason.
    if (error instanceof WorkflowFailedError) error.stack = `${error.cause?.message}\n${error.stack}`
    throw error
  } finally {
    ended.abort()
    // A query that is still pending when its connection closes would fail whichever test is running.
    await Promise.allSettled([query, result])
  }
}

/** A process that a test can stop and start again. Its output goes to a log file. */
export interface ServerProcess {
  pid(): number | undefined
  /** Resolves when the output shows that the process is ready. `settings` are added to its environment. */
  start(settings?: Readonly<Record<string, string>>): Promise<void>
  /** Sends SIGKILL. */
  kill(): Promise<void>
  /** Sends SIGTERM. */
  stop(): Promise<void>
}

/** A different Quorate build or Node version than the one that runs the tests. */
export interface OtherVersion {
  readonly checkout?: string
  readonly node?: string
}

/** Returns the built worker. It logs to `worker.log` in `directory`. */
export const workerProcess = (
  environment: Readonly<Record<string, string>>,
  directory: string,
  { checkout = root, node }: OtherVersion = {},
): ServerProcess =>
  serverProcess({
    what: 'worker',
    node,
    command: [join(checkout, 'dist/service/main.js')],
    // The lab stops together with its worker, so there is no need to wait for a member that a test left down.
    // Unless a world is `owned`, its tests start and answer runs with Temporal's own client.
    environment: { QUORATE_STOP_WAIT: '0s', QUORATE_TRUST: 'everyone', ...environment },
    logFile: join(directory, 'worker.log'),
    ready: /ready|listening|polling/i,
  })

interface ServerOptions {
  readonly what: string
  readonly node?: string | undefined
  /** The script for Node and its arguments. */
  readonly command: readonly string[]
  readonly environment: Readonly<Record<string, string>>
  readonly logFile: string
  readonly ready: RegExp
}

export function serverProcess(options: ServerOptions): ServerProcess {
  const { what, node = process.execPath, command, environment, logFile, ready } = options
  let child: ChildProcess | undefined
  const log = createWriteStream(logFile, { flags: 'a' })
  const end = async (signal: NodeJS.Signals): Promise<void> => {
    const ending = child
    child = undefined
    if (ending === undefined) return
    const hasEnded = (): boolean => ending.exitCode !== null || ending.signalCode !== null
    if (!hasEnded()) ending.kill(signal)
    await until(`the ${what} to end after ${signal}`, hasEnded)
  }
  return {
    async start(settings = {}) {
      const starting = spawn(node, command, {
        env: { ...process.env, ...environment, ...settings },
        stdio: ['ignore', 'pipe', 'pipe'],
      })
      child = starting
      starting.once('exit', endWithParent(starting.pid ?? 0))
      let output = ''
      const read = (chunk: Buffer): void => {
        output += chunk.toString()
        log.write(chunk)
      }
      starting.stdout.on('data', read)
      starting.stderr.on('data', read)
      await until(`the ${what} to be ready`, () => {
        if (starting.exitCode !== null) throw new Error(`The ${what} ended at once: ${output}`)
        return ready.test(output)
      })
    },
    pid: () => child?.pid,
    kill: () => end('SIGKILL'),
    stop: () => end('SIGTERM'),
  }
}

/** Connection details for a cluster. */
export interface ClusterAccess {
  /** `HOST:PORT` of all members and of hosts that may get a member. */
  readonly endpoints: readonly string[]
  readonly tls?: EtcdTls
}

/** Calls `use` with an etcd client for a member that responds, then closes the client. */
export async function withClient<Value>(
  world: ClusterAccess,
  use: (client: EtcdClient) => Promise<Value>,
): Promise<Value> {
  const [endpoint = ''] = await onceLive(world)
  const client = createEtcdClient(endpoint, world.tls)
  try {
    return await use(client)
  } finally {
    client.close()
  }
}

/** Enlarges the database by `bytes`, with keys of 64 KiB. */
export function putBallast(world: ClusterAccess, bytes: number): Promise<void> {
  const value = 'x'.repeat(64 * 1024)
  const perCall = 16
  return withClient(world, async (client) => {
    for (let i = 0; i < bytes / value.length / perCall; i++)
      await client.putAll(Array.from({ length: perCall }, (_, j) => [`ballast/${i}/${j}`, value] as const))
  })
}

/** The load of a client that writes while a test runs. */
interface WriteRate {
  readonly workers: number
  readonly pauseMs: number
}

/** For work that takes a second or two, and for measuring gaps to a tenth of a second. */
export const manyWrites: WriteRate = { workers: 2, pauseMs: 20 }

/** About 18 writes per second. Four times as many would use a third of a small machine's capacity. */
const fewWrites: WriteRate = { workers: 2, pauseMs: 100 }

/** Runs `work` while a client writes through all hosts. Also returns the acknowledged writes that were lost. */
export async function whileWriting<Result>(
  world: ClusterAccess,
  work: (writer: Writer) => Promise<Result>,
  rate: WriteRate = fewWrites,
) {
  const { endpoints, tls } = world
  await fill(await onceLive(world), 500, 'fill/', tls)
  const prefix = `writer-${Date.now()}/`
  const writer = startWriter({ ...rate, endpoints, prefix, ...(tls && { tls }) })
  let result: Result
  try {
    result = await work(writer)
  } finally {
    await writer.stop()
  }
  const figures = writer.figures()
  const { acknowledged, lost } = await verified(world, writer)
  return { result, figures, acknowledged, lost }
}

/** Reads the writer's keys with quorum reads and returns the acknowledged writes that were lost. */
export const verified = (world: ClusterAccess, writer: Writer): ReturnType<Writer['verify']> =>
  eventually(async () => {
    const [endpoint = ''] = await liveEndpoints(world)
    return writer.verify(endpoint)
  })

export interface MemberNow {
  readonly endpoint: string
  readonly memberId: string
  readonly leader: string
  readonly hash: number
}

/** Returns the members that respond, with their key hashes at the same revision. Waits for any election to finish. */
export const membersNow = (world: ClusterAccess): Promise<MemberNow[]> => eventually(() => askMembers(world))

async function askMembers(world: ClusterAccess): Promise<MemberNow[]> {
  const clients = world.endpoints.map((endpoint) => createEtcdClient(endpoint, world.tls))
  try {
    const living = await answering(clients)
    const [first] = living
    if (first === undefined) throw new Error('no member answers')
    const { revision } = await first.keys('', 1)
    return await Promise.all(
      living.map(async (client) => {
        const [status, { hash }] = [await client.status(), await client.hash(revision)]
        return { endpoint: client.endpoint, memberId: status.memberId, leader: status.leader, hash }
      }),
    )
  } finally {
    clients.forEach((client) => client.close())
  }
}

/** Returns the endpoints that respond to a status request. */
export async function liveEndpoints(world: ClusterAccess): Promise<string[]> {
  const clients = world.endpoints.map((endpoint) => createEtcdClient(endpoint, world.tls))
  try {
    return (await answering(clients)).map(({ endpoint }) => endpoint)
  } finally {
    clients.forEach((client) => client.close())
  }
}

/** Waits until an endpoint responds, and returns all that do. */
const onceLive = (world: ClusterAccess): Promise<string[]> =>
  eventually(async () => {
    const live = await liveEndpoints(world)
    if (live.length === 0) throw new Error(`No member answers at ${world.endpoints.join(', ')}.`)
    return live
  })

async function answering(clients: readonly EtcdClient[]): Promise<EtcdClient[]> {
  const answers = clients.map((client) =>
    client.status().then(
      () => [client],
      () => [],
    ),
  )
  return (await Promise.all(answers)).flat()
}

/** The hosts and the inventory of a lab. */
interface WithLab {
  readonly lab: {
    readonly inventory: string
    host(name: string): { readonly address: string; readonly clientPort: number }
  }
}

/**
 * Reads the current inventory. Returns the host of each member (`hosts`), the member at each endpoint (`members`),
 * the spare hosts (`spares`) and the first of them (`free`).
 */
export function whoIsWhere(world: WithLab) {
  const { clusters } = parse(inventoryText(world)) as {
    clusters: Record<string, { members: Record<string, string>; spares?: string[] }>
  }
  const { members, spares = [] } = clusters['demo'] ?? { members: {} }
  const endpointOf = (host: string): string => {
    const { address, clientPort } = world.lab.host(host)
    return `${bracketed(address)}:${clientPort}`
  }
  const [name = ''] = spares
  return {
    hosts: members,
    members: new Map(Object.entries(members).map(([member, host]) => [endpointOf(host), member])),
    spares,
    free: { name, endpoint: name === '' ? '' : endpointOf(name) },
  }
}

export const inventoryText = (world: WithLab): string => readFileSync(world.lab.inventory, 'utf8')

/** Returns the name of the leader. Waits for any election to finish. */
export const leaderNow = (world: ClusterAccess & WithLab): Promise<string> =>
  eventually(async () => {
    const leading = (await askMembers(world)).find(({ memberId, leader }) => memberId === leader)
    const name = whoIsWhere(world).members.get(leading?.endpoint ?? '')
    if (name === undefined) throw new Error('no member that answers is the leader')
    return name
  })

/** Returns the members in the order in which runbooks restart them: the followers by name, then the leader. */
export async function restartOrder(world: ClusterAccess & WithLab): Promise<readonly string[]> {
  const leader = await leaderNow(world)
  const followers = Object.keys(whoIsWhere(world).hosts).filter((name) => name !== leader)
  return [...followers.toSorted(), leader]
}

export interface JobRecord {
  readonly host: string
  readonly job: string
  /** The number of starts, from the job's files on the host. */
  readonly starts: number
  /** The exit codes of its attempts, in order. */
  readonly codes: readonly number[]
}

/** Returns the jobs of a run from the files that Quorate stores on the hosts. */
export function jobsOf(world: World, runKey: string): JobRecord[] {
  return world.lab.hosts.flatMap(({ name, layout }) => {
    const jobs = join(layout.workDir, 'jobs')
    if (!existsSync(jobs)) return []
    return readdirSync(jobs)
      .filter((job) => job.includes(runKey))
      .map((job) => ({ host: name, job, ...recordOf(join(jobs, job)) }))
  })
}

function recordOf(directory: string): { starts: number; codes: number[] } {
  const lines = (file: string): string[] =>
    existsSync(file) ? readFileSync(file, 'utf8').split('\n').filter(Boolean) : []
  const attempts = readdirSync(directory).filter((name) => /^\d+$/.test(name))
  return {
    starts: lines(join(directory, 'started')).length,
    codes: attempts
      .flatMap((name) => lines(join(directory, name, 'code')))
      .map((line) => Number(line.split(' ')[0])),
  }
}

/** Returns the files on the hosts and the membership, to check that a run changed neither. */
export async function footprint(world: World): Promise<unknown> {
  const members = await membersNow(world)
  return {
    members: members.map(({ endpoint, memberId }) => ({ endpoint, memberId })),
    files: filesOnHosts(world),
  }
}

/** Returns the data directories, the configuration and the fence of each host. */
export const filesOnHosts = ({ lab }: World): readonly object[] =>
  lab.hosts.map(({ name, layout }) => ({
    name,
    data: listing(dirname(layout.dataDir)),
    environment: existsSync(layout.environment) ? readFileSync(layout.environment, 'utf8') : '',
    disabled: existsSync(layout.disabled),
  }))

const listing = (directory: string): string[] =>
  existsSync(directory) ? readdirSync(directory).toSorted() : []

/** Returns an output of a run that must be a string. */
export function textOf(output: unknown): string {
  if (typeof output !== 'string') throw new Error(`This output is not a string: ${JSON.stringify(output)}`)
  return output
}
