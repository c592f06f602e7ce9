import { createProcessLab } from '../../lab/process.ts'
import type { EtcdBinaries } from '../../lab/programs/binaries.ts'

/**
 * - `plain`: the process lab.
 * - `bastion`: the process lab behind a bastion, with data directories that Quorate treats as mount points.
 * - `hosts`: the hosts lab, with real mount points and a firewall that limits the worker to SSH. Requires root.
 */
export type LabKind = 'plain' | 'bastion' | 'hosts'

/** The lab interface used by a stack and by the demo. */
export interface StackLab {
  readonly id: string
  readonly cluster: string
  readonly inventory: string
  readonly members: Readonly<Record<string, string>>
  readonly spares: readonly string[]
  /** Returns the endpoint where clients other than the worker can reach a host's member. */
  host(name: string): { readonly address: string; readonly clientPort: number }
  /** Returns false only if the host reports that etcd is not running. */
  etcdRuns(host: string): Promise<boolean>
  start(): Promise<void>
  stop(): Promise<void>
}

interface Wanted {
  readonly kind: LabKind
  readonly directory: string
  readonly programs: EtcdBinaries
  /** Names of additional single-member clusters. Process lab only. */
  readonly singles: readonly string[]
  readonly say: (line: string) => void
}

/** Creates a lab. A process lab must then be started with `start`; a hosts lab is already running. */
export async function createStackLab({ kind, directory, programs, singles, say }: Wanted): Promise<StackLab> {
  if (kind !== 'hosts') {
    const lab = await createProcessLab({ directory, programs, singles, bastion: kind === 'bastion' })
    return { ...lab, etcdRuns: async (host) => (await lab.run(host, 'etcd-status')).code !== NOT_RUNNING }
  }
  const { startHostsLab } = await import('../../lab/hosts/lab.ts')
  const { sealHosts } = await import('../../lab/hosts/seal.ts')
  const open = await startHostsLab({
    directory,
    version: programs.version,
    spares: 1,
    tls: false,
    onProgress: say,
  })
  const lab = await sealHosts(open).catch(async (error: unknown) => {
    await open.stop()
    throw error
  })
  return {
    ...lab,
    id: `hosts-${lab.number}`,
    etcdRuns: async (host) => (await lab.run(host, ['systemctl', 'is-active', 'etcd'])).code !== NOT_RUNNING,
    start: async () => undefined,
  }
}

/** The exit code of `etcd-status` and of `systemctl is-active` when etcd is not running. */
const NOT_RUNNING = 3
