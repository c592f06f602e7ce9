import { createHash } from 'node:crypto'
import { existsSync, mkdirSync, readdirSync, realpathSync, rmSync, writeFileSync } from 'node:fs'
import { userInfo } from 'node:os'
import { join } from 'node:path'
import { pathToFileURL } from 'node:url'
import { runOnProcessExit } from './end-with-parent.ts'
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
import { endMarked, findMarked } from './marker.ts'
import { allocatePorts, type PortLease, LOOPBACK } from './ports.ts'
import { prepareLab } from './prepare.ts'

export interface ProcessLabOptions {
  /** Must be a new or empty directory, or the directory of a previous lab. A previous lab's files are deleted. */
  readonly directory: string
  /** The etcd binaries for the hosts. See `createBinaryFinder`. */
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
   * Adds a host named `bastion`, through which the worker reaches all other hosts. Their loopback addresses then count
   * as remote, so the worker queries etcd over SSH. Each data directory also gets a `lost+found`, like a dedicated
   * disk.
   */
  readonly bastion?: boolean
  /** Additional environment variables for the members, such as `ETCD_SNAPSHOT_COUNT`. */
  readonly environment?: Readonly<Record<string, string>>
}

/** A cluster on this machine for demos, tests and measurements, with hosts h1, h2, … and members etcd-1, etcd-2, … */
export type Lab = ReturnType<typeof processLab>

/**
 * Starts a lab that stops when this process exits. Use this function for a lab in a temporary directory, because no
 * later lab will clean up there.
 */
export async function startProcessLab(options: ProcessLabOptions): Promise<Lab> {
  const lab = await createProcessLab(options)
  const end = 'import(process.argv[1]).then(({ endMarked }) => endMarked({ lab: process.argv[2] }))'
  const marker = pathToFileURL(join(packageRoot(), 'dist/lab/marker.js')).href
  const cancel = runOnProcessExit('exec "$@"', [process.execPath, '--eval', end, marker, lab.id])
  await lab.start().catch((error: unknown) => {
    cancel()
    throw error
  })
  return { ...lab, stop: () => lab.stop().then(cancel) }
}

/**
 * Prepares a lab in a directory and stops any processes left over from a previous lab there. Throws if another process
 * has a lab there, or if the directory contains other files.
 */
export async function createProcessLab(options: ProcessLabOptions): Promise<Lab> {
  mkdirSync(options.directory, { recursive: true })
  const layout = labLayout(realpathSync(options.directory))
  const lock = takeDirectory(layout)
  try {
    // The ID depends only on the path, so leftover processes can be found even if their lab's files are gone.
    const id = createHash('sha256').update(layout.directory).digest('hex').slice(0, 12)
    await endMarked({ lab: id })
    clear(layout)
    const { members = 3, spares = 1, singles = [], bastion = false } = options
    const lease = await allocatePorts(3 * (members + spares + singles.length + Number(bastion)))
    return processLab(options, layout, id, lease, lock)
  } catch (error) {
    lock.release()
    throw error
  }
}

function processLab(
  options: ProcessLabOptions,
  layout: LabLayout,
  id: string,
  lease: PortLease,
  lock: HeldLock,
) {
  const { cluster = 'demo', bastion = false } = options
  const hosts = hostFacts(layout, lease.ports, bastion)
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
      throw new Error(`Unknown lab host ${host}; available: ${[...setups.keys()].join(', ')}.`)
    return found
  }
  const startHost = async (host: string): Promise<void> => {
    sshPids.set(host, await startSsh(setup(host), stopping.signal))
    await bootEtcd(setup(host), stopping.signal)
  }
  const start = async (): Promise<void> => {
    const { programs, environment = {} } = options
    prepareLab({ layout, id, hosts, programs, environment, user, clusters, setup })
    if (bastion)
      for (const host of hosts)
        mkdirSync(join(host.layout.dataDir, 'lost+found'), { recursive: true, mode: 0o700 })
    await allOrFirstError(hosts.map(({ name }) => startHost(name)))
    await untilHealthy(allMembers.map(setup), stopping.signal)
  }
  const end = async (): Promise<void> => {
    stopping.abort(new Error('The lab was stopped during startup.'))
    await endMarked({ lab: id })
    await starting?.catch(() => undefined)
    // Startup may have spawned more processes before it noticed the abort.
    await endMarked({ lab: id })
    lease.release()
    lock.release()
  }
  const stop = (): Promise<void> => (stopped ??= end())
  return {
    /** The value of `QUORATE_LAB` in the environment of all the lab's processes. */
    id,
    directory: layout.directory,
    cluster,
    inventory: layout.inventory,
    /** The initial host of each member. Runs may move members later. */
    members,
    spares,
    hosts,
    host: (name: string) => setup(name).facts,
    /** Resolves when the cluster is healthy. On failure, stops the lab and throws with a log tail. */
    async start() {
      if (stopped !== undefined) throw new Error('The lab has been stopped. Create a new one.')
      starting ??= start()
      await starting.catch(async (error: unknown) => {
        await stop()
        throw error
      })
    },
    /** Stops all of the lab's processes. Idempotent, and safe to call during startup. */
    stop,
    /** Returns the lab's running processes. */
    processes: () => findMarked({ lab: id }),
    /** Runs a program from the host's `bin`. */
    run: (host: string, program: string, args?: readonly string[]) => runOnHost(setup(host), program, args),
    /** Sends SIGKILL to the host's etcd and waits for it to exit. */
    kill: (host: string) => signalEtcd(setup(host), 'SIGKILL'),
    /** Suspends the host's etcd until `thaw`, simulating a hung disk. */
    freeze: (host: string) => signalEtcd(setup(host), 'SIGSTOP'),
    thaw: (host: string) => signalEtcd(setup(host), 'SIGCONT'),
    /** Closes all SSH connections to the host, simulating a network failure. New connections still work. */
    cutSsh(host: string) {
      const pid = sshPids.get(setup(host).facts.name)
      if (pid !== undefined) process.kill(pid, 'SIGUSR2')
    },
    /** Kills all processes on the host, simulating a power failure. */
    async stopHost(host: string) {
      sshPids.delete(host)
      await endMarked(markOfHost(setup(host)))
    },
    /** Boots the host. This starts SSH, and etcd if it is configured and not disabled. */
    startHost,
  }
}

function takeDirectory(layout: LabLayout): HeldLock {
  const lock = tryLock(layout.owner)
  if (lock.kind === 'locked') return lock
  const holder =
    lock.holder === undefined ? 'another process' : `process ${lock.holder.pid} (since ${lock.holder.since})`
  throw new Error(
    `The lab in ${layout.directory} is in use by ${holder}. Stop that lab first, or use another directory.`,
  )
}

/** Removes the files of a previous lab. Throws if the directory contains other files. */
function clear({ directory, mark, owner }: LabLayout): void {
  const found = readdirSync(directory).filter((name) => join(directory, name) !== owner)
  if (found.length > 0 && !existsSync(mark)) {
    throw new Error(
      `${directory} is not empty and does not contain a lab (found ${found.slice(0, 3).join(', ')}). Use another directory.`,
    )
  }
  writeFileSync(
    mark,
    'This directory belongs to a Quorate process lab. Its files are removed each time a lab is started here.\n',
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

function hostFacts(
  { directory }: LabLayout,
  ports: readonly number[],
  bastion: boolean,
): readonly LabHostFacts[] {
  return Array.from({ length: ports.length / 3 }, (_, index) => {
    const [sshPort = 0, clientPort = 0, peerPort = 0] = ports.slice(3 * index)
    const name = bastion && 3 * (index + 1) === ports.length ? bastionName : `h${index + 1}`
    return { name, address: LOOPBACK, sshPort, clientPort, peerPort, layout: hostLayout(directory, name) }
  })
}
