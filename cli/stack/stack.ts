import { dirname, join } from 'node:path'
import { createBinaryFinder, type EtcdMinor } from '../../lab/programs/binaries.ts'
import { allOrFirstError } from '../../lab/lab-host.ts'
import { createStackLab, type LabKind, type StackLab } from './lab.ts'
import { interruptible } from '../interrupt.ts'
import { type Servers, startServers } from './servers.ts'
import { offerBinaries } from '../../lab/layout.ts'

export interface StackOptions {
  /** A later version that the worker gets. */
  readonly upgrade?: EtcdMinor | undefined
  /** Contains all files of the stack. Two stacks cannot share it. */
  readonly directory: string
  readonly etcd: EtcdMinor
  /** The number of clusters, by default 1. The first has three members, the others have one. */
  readonly clusters?: number
  /** Default `plain`. */
  readonly kind?: LabKind
  /** Keeps the runs of earlier starts in Temporal. */
  readonly keepsRuns?: boolean
  readonly environment: NodeJS.ProcessEnv
  readonly say: (line: string) => void
  readonly signal: AbortSignal
}

/** A lab, a Temporal dev server and a worker, all on this machine. */
export interface Stack extends Omit<Servers, 'startWorker' | 'stopWorker'> {
  readonly lab: StackLab
  readonly etcdVersion: string
  readonly upgradeVersion: string | undefined
  /** The link that logs in to the console. */
  readonly consoleLogin: string
}

/**
 * Starts a stack. First removes the processes and the data of an earlier stack in the same directory, but not its
 * record. If the start fails or is interrupted, ends everything that it started.
 */
export async function startStack({
  directory,
  etcd,
  upgrade,
  clusters = 1,
  kind = 'plain',
  keepsRuns = false,
  environment,
  say,
  signal,
}: StackOptions): Promise<Stack> {
  const finder = createBinaryFinder({ onProgress: say })
  const [programs, binary] = await interruptible(Promise.all([finder.etcd(etcd), finder.temporal()]), signal)
  const { version } = programs
  const later = upgrade && (await interruptible(finder.etcd(upgrade), signal))
  const lab = await createStackLab({
    kind,
    say,
    directory: join(directory, kind === 'hosts' ? 'hosts-lab' : 'lab'),
    programs,
    singles: Array.from({ length: clusters - 1 }, (_, i) => `demo-${i + 2}`),
  })
  const more = clusters === 1 ? '' : `, ${clusters - 1} more with one member each`
  say(`Starting three etcd ${version} members and a spare host${more}, Temporal and a worker …`)
  const starting = startServers({ directory, id: lab.id, binary, runs: keepsRuns ? 'ended' : 'none', say })
  let stopped: Promise<void> | undefined
  const stop = (): Promise<void> =>
    (stopped ??= (async () => {
      const servers = await starting.catch(() => undefined)
      await servers?.stopWorker()
      await Promise.all([lab.stop(), servers?.stop()])
    })())
  try {
    // Waits for both even after an error or Ctrl-C, so that `stop` finds everything that was started.
    await allOrFirstError([starting, startedOrAborted(lab.start(), lab, signal)])
    const servers = await starting
    if (later) offerBinaries(dirname(lab.inventory), [programs, later])
    // The lab ends with its worker, so no member has to come back first.
    const settings = { QUORATE_STOP_WAIT: '0s', ...environment }
    const consoleLogin = await servers.startWorker({
      inventory: lab.inventory,
      environment: settings,
      signal,
    })
    return { ...servers, lab, etcdVersion: version, upgradeVersion: later?.version, consoleLogin, stop }
  } catch (error) {
    await stop()
    throw error
  }
}

/** Waits for the start of the lab. Stops the lab when the signal aborts. */
async function startedOrAborted(start: Promise<void>, lab: StackLab, signal: AbortSignal): Promise<void> {
  const abort = (): void => void lab.stop()
  signal.addEventListener('abort', abort, { once: true })
  if (signal.aborted) abort()
  try {
    await start
  } finally {
    signal.removeEventListener('abort', abort)
  }
}
