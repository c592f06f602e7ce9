import { createHash } from 'node:crypto'
import { existsSync, mkdirSync, readdirSync, realpathSync, rmSync, writeFileSync } from 'node:fs'
import { userInfo } from 'node:os'
import { join } from 'node:path'
import { pathToFileURL } from 'node:url'
import { whenGone } from './end-with-parent.ts'
import { bootEtcd, signalEtcd, untilHealthy } from './etcd-on-host.ts'
import {
  allOrFirstError,
  type HostPrograms,
  type LabHostSetup,
  markOfHost,
  runOnHost,
  startSsh,
} from './lab-host.ts'
import { bastionName, type LabCluster, type LabHostFacts } from './lab-inventory.ts'
import { hostLayout, type LabLayout, labLayout, packageRoot } from './layout.ts'
import { type HeldLock, tryLock } from './lock.ts'
import { endMarked, findMarked, type MarkedProcess } from './marker.ts'
import { allocatePorts } from './ports.ts'
import { prepareLab } from './prepare.ts'

export interface ProcessLabOptions {
  /** A new or empty directory, or that of an earlier lab, whose files are removed. Others are refused. */
  readonly directory: string
  /** The programs on the hosts, see `createBinaryFinder`. */
  readonly programs: HostPrograms
  /** Default 3. */
  readonly members?: number
  /** The number of hosts without a member. Default 1. */
  readonly spares?: number
  /** The name of the cluster in the inventory. Default `demo`. */
  readonly cluster?: string
  /** The names of additional clusters with one member each. */
  readonly singles?: readonly string[]
  /**
   * Adds the host `bastion`, through which the worker reaches all others. Their loopback addresses are then not the
   * worker's, so it asks etcd through SSH. Each data directory gets a `lost+found`, as a disk of its own would have.
   */
  readonly bastion?: boolean
  /** Additional variables for the members, such as `ETCD_SNAPSHOT_COUNT`. */
  readonly environment?: Readonly<Record<string, string>>
  /** Called with a line about each step. */
  readonly onProgress?: (line: string) => void
}

/** A cluster on this machine for demos, tests and measurements, with hosts h1, h2, … and members etcd-1, etcd-2, … */
export interface Lab {
  /** The value of `QUORATE_LAB` in the environment of all its processes. */
  readonly id: string
  readonly directory: string
  readonly cluster: string
  readonly inventory: string
  /** The host of each member at the start. Runs may move members later. */
  readonly members: Readonly<Record<string, string>>
  readonly spares: readonly string[]
  readonly hosts: readonly LabHostFacts[]
  host(name: string): LabHostFacts
  /** Resolves when the cluster is healthy. If that fails, ends the lab and throws with the end of a log. */
  start(): Promise<void>
  /** Ends all processes of the lab. May be called during the start, and again. */
  stop(): Promise<void>
  /** The running processes of the lab. */
  processes(): Promise<readonly MarkedProcess[]>
  /** Runs a program from the host's `bin`. */
  run(
    host: string,
    program: string,
    args?: readonly string[],
  ): Promise<{ readonly code: number; readonly output: string }>
  /** Sends SIGKILL to the host's etcd, and waits for its end. */
  kill(host: string): Promise<void>
  /** Suspends the host's etcd until `thaw`, as a hanging disk would. */
  freeze(host: string): Promise<void>
  thaw(host: string): Promise<void>
  /** Closes all SSH connections to the host, as a broken link would. New connections work. */
  cutSsh(host: string): void
  /** Kills all processes of the host, as a power failure would. */
  stopHost(host: string): Promise<void>
  /** Boots the host. This starts SSH, and etcd if it is configured and not disabled. */
  startHost(host: string): Promise<void>
}

/** Starts a lab that ends with this process. It is for temporary directories, where no later lab ends its processes. */
export async function startProcessLab(options: ProcessLabOptions): Promise<Lab> {
  const lab = await createProcessLab(options)
  const end = 'import(process.argv[1]).then(({ endMarked }) => endMarked({ lab: process.argv[2] }))'
  const marker = pathToFileURL(join(packageRoot(), 'dist/lab/marker.js')).href
  const cancel = whenGone('exec "$@"', [process.execPath, '--eval', end, marker, lab.id])
  await lab.start().catch((error: unknown) => {
    cancel()
    throw error
  })
  return { ...lab, stop: () => lab.stop().then(cancel) }
}

/**
 * Prepares a lab in a directory, and ends the remaining processes of an earlier lab there. Throws when another process
 * has a lab there, or when the directory contains other files.
 */
export async function createProcessLab(options: ProcessLabOptions): Promise<Lab> {
  mkdirSync(options.directory, { recursive: true })
  const layout = labLayout(realpathSync(options.directory))
  const lock = takeDirectory(layout)
  try {
    // The id depends only on the path, so that remaining processes are found without the files of their lab.
    const id = createHash('sha256').update(layout.directory).digest('hex').slice(0, 12)
    await endMarked({ lab: id })
    clear(layout)
    const { members = 3, spares = 1, singles = [], bastion = false } = options
    const lease = await allocatePorts(3 * (members + spares + singles.length + Number(bastion)))
    return processLab({ options, layout, id, hosts: hostFacts(layout, lease.ports, bastion), lock, lease })
  } catch (error) {
    lock.release()
    throw error
  }
}

interface LabParts {
  readonly options: ProcessLabOptions
  readonly layout: LabLayout
  readonly id: string
  readonly hosts: readonly LabHostFacts[]
  readonly lock: HeldLock
  readonly lease: { release(): void }
}

function processLab({ options, layout, id, hosts, lock, lease }: LabParts): Lab {
  const { cluster = 'demo' } = options
  const clusters = clustersOf(options, hosts)
  const { members, spares } = clusters[cluster] ?? { members: {}, spares: [] }
  const allMembers = Object.values(clusters).flatMap((one) => Object.values(one.members))
  const user = userInfo().username
  const setups = new Map(hosts.map((facts) => [facts.name, { facts, lab: id, user }]))
  const sshPids = new Map<string, number>()
  const stopping = new AbortController()
  let starting: Promise<void> | undefined
  let stopped: Promise<void> | undefined

  const setup = (host: string): LabHostSetup => {
    const found = setups.get(host)
    if (found === undefined)
      throw new Error(`The lab has no host ${host}; it has ${[...setups.keys()].join(', ')}.`)
    return found
  }
  const startHost = async (host: string): Promise<void> => {
    sshPids.set(host, await startSsh(setup(host), stopping.signal))
    await bootEtcd(setup(host), stopping.signal)
  }
  const start = async (): Promise<void> => {
    options.onProgress?.(`starting ${hosts.length} hosts and ${allMembers.length} members`)
    const { programs, environment = {} } = options
    const plan = { layout, id, hosts, programs, environment, user, clusters }
    prepareLab({ ...plan, setups: [...setups.values()] })
    if (options.bastion === true)
      for (const host of hosts)
        mkdirSync(join(host.layout.dataDir, 'lost+found'), { recursive: true, mode: 0o700 })
    await allOrFirstError(hosts.map(({ name }) => startHost(name)))
    await untilHealthy(allMembers.map(setup), stopping.signal)
  }
  const end = async (): Promise<void> => {
    stopping.abort(new Error('The lab was stopped while it started.'))
    await endMarked({ lab: id })
    await starting?.catch(() => undefined)
    // The start may have created processes before it noticed the abort.
    await endMarked({ lab: id })
    lease.release()
    lock.release()
  }
  const lab: Lab = {
    id,
    directory: layout.directory,
    cluster,
    inventory: layout.inventory,
    members,
    spares,
    hosts,
    host: (name) => setup(name).facts,
    async start() {
      if (stopped !== undefined) throw new Error('The lab was stopped: create a new one.')
      starting ??= start()
      await starting.catch(async (error: unknown) => {
        await lab.stop()
        throw error
      })
    },
    stop: () => (stopped ??= end()),
    processes: () => findMarked({ lab: id }),
    run: (host, program, args) => runOnHost(setup(host), program, args),
    kill: (host) => signalEtcd(setup(host), 'SIGKILL'),
    freeze: (host) => signalEtcd(setup(host), 'SIGSTOP'),
    thaw: (host) => signalEtcd(setup(host), 'SIGCONT'),
    cutSsh(host) {
      const pid = sshPids.get(setup(host).facts.name)
      if (pid !== undefined) process.kill(pid, 'SIGUSR2')
    },
    async stopHost(host) {
      sshPids.delete(host)
      await endMarked(markOfHost(setup(host)))
    },
    startHost,
  }
  return lab
}

function takeDirectory(layout: LabLayout): HeldLock {
  const lock = tryLock(layout.owner)
  if (lock.kind === 'locked') return lock
  const holder =
    lock.holder === undefined ? 'another process' : `process ${lock.holder.pid} (since ${lock.holder.since})`
  throw new Error(
    `A lab in ${layout.directory} belongs to ${holder}: stop that one first, or use another directory.`,
  )
}

/** Removes the files of an earlier lab. Throws when the directory contains other files. */
function clear({ directory, mark, owner }: LabLayout): void {
  const found = readdirSync(directory).filter((name) => join(directory, name) !== owner)
  if (found.length > 0 && !existsSync(mark)) {
    throw new Error(
      `${directory} is not empty and contains no lab (${found.slice(0, 3).join(', ')}): use another directory.`,
    )
  }
  writeFileSync(
    mark,
    'This directory belongs to a process lab of Quorate. Each start of a lab here removes its files.\n',
  )
  for (const name of ['hosts', 'ssh', 'inventory.yaml']) {
    rmSync(join(directory, name), { recursive: true, force: true })
  }
}

/** Assigns the hosts in order: the members of the main cluster, its spares, then one host for each other cluster. */
function clustersOf(
  { cluster = 'demo', members = 3, spares = 1, singles = [] }: ProcessLabOptions,
  hosts: readonly LabHostFacts[],
): Readonly<Record<string, LabCluster>> {
  const names = hosts.map(({ name }) => name)
  const others = names.slice(members + spares)
  return {
    [cluster]: {
      members: Object.fromEntries(names.slice(0, members).map((host, i) => [`etcd-${i + 1}`, host])),
      spares: names.slice(members, members + spares),
    },
    ...Object.fromEntries(
      singles.map((name, i) => [name, { members: { 'etcd-1': others[i] ?? '' }, spares: [] }]),
    ),
  }
}

function hostFacts(layout: LabLayout, ports: readonly number[], bastion: boolean): readonly LabHostFacts[] {
  return Array.from({ length: ports.length / 3 }, (_, index) => {
    const [sshPort = 0, clientPort = 0, peerPort = 0] = ports.slice(3 * index)
    const name = bastion && 3 * (index + 1) === ports.length ? bastionName : `h${index + 1}`
    return {
      name,
      address: '127.0.0.1',
      sshPort,
      clientPort,
      peerPort,
      layout: hostLayout(layout.directory, name),
    }
  })
}
