import { dirname, join } from 'node:path'
import { createBinaryFinder, type EtcdMinor } from '../../lab/programs/binaries.ts'
import { allOrFirstError } from '../../lab/lab-host.ts'
import { createStackLab, type LabKind, type StackLab } from './lab.ts'
import { rejectOnAbort } from './interruptible.ts'
import { startServers } from './servers.ts'
import { offerBinaries } from '../../lab/layout.ts'

export interface StackOptions {
  /** A newer etcd version to make available to the worker. */
  readonly upgrade?: EtcdMinor | undefined
  /** The directory for all of the stack's files. Two stacks cannot share a directory. */
  readonly directory: string
  readonly etcd: EtcdMinor
  /** The number of clusters (default 1). The first has three members; the others have one. */
  readonly clusters?: number
  /** Defaults to `plain`. */
  readonly kind?: LabKind
  /** Retains runs from earlier sessions in Temporal. */
  readonly keepsRuns?: boolean
  readonly environment: NodeJS.ProcessEnv
  readonly say: (line: string) => void
  readonly signal: AbortSignal
}

/** A lab, a Temporal dev server and a worker, all on this machine. */
export type Stack = Awaited<ReturnType<typeof startStack>>

/**
 * Starts a stack. First removes the processes and data of any earlier stack in the same directory, but not its audit
 * log. If startup fails or is interrupted, stops everything that it started.
 */
export async function startStack(options: StackOptions) {
  const { directory, etcd, upgrade, environment, say, signal } = options
  const { clusters = 1, kind = 'plain', keepsRuns = false } = options
  const finder = createBinaryFinder({ onProgress: say })
  const [programs, binary] = await rejectOnAbort(Promise.all([finder.etcd(etcd), finder.temporal()]), signal)
  const { version } = programs
  const later = upgrade && (await rejectOnAbort(finder.etcd(upgrade), signal))
  const lab = await createStackLab({
    kind,
    say,
    directory: join(directory, kind === 'hosts' ? 'hosts-lab' : 'lab'),
    programs,
    singles: Array.from({ length: clusters - 1 }, (_, i) => `demo-${i + 2}`),
  })
  const more = clusters === 1 ? '' : `, ${clusters - 1} single-member cluster(s)`
  say(`Starting three etcd ${version} members and a spare host${more}, Temporal and a worker …`)
  const starting = startServers({
    directory,
    id: lab.id,
    binary,
    runs: keepsRuns ? 'ended' : 'none',
    hosts: 'lab',
    environment,
    say,
  })
  let stopped: Promise<void> | undefined
  const stop = (): Promise<void> =>
    (stopped ??= (async () => {
      const servers = await starting.catch(() => undefined)
      await servers?.stopWorker()
      await Promise.all([lab.stop(), servers?.stop()])
    })())
  try {
    // Waits for both even after an error or Ctrl-C, so that `stop` finds everything that was started.
    await allOrFirstError([starting, startLab(lab, signal)])
    const servers = await starting
    if (later) offerBinaries(dirname(lab.inventory), [programs, later])
    // The lab stops together with its worker, so there is no need to wait for a member to come back.
    const settings = { QUORATE_STOP_WAIT: '0s', QUORATE_TRUST: 'lab', ...environment }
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

/** Starts the lab. Stops it if the signal aborts in the meantime. */
async function startLab(lab: StackLab, signal: AbortSignal): Promise<void> {
  const starting = lab.start()
  const abort = (): void => void lab.stop()
  signal.addEventListener('abort', abort, { once: true })
  if (signal.aborted) abort()
  await starting.finally(() => signal.removeEventListener('abort', abort))
}
