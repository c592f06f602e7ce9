import { createProcessLab } from '../../lab/process.ts'
import type { EtcdBinaries } from '../../lab/programs/binaries.ts'

/**
 * - `plain`: the process lab.
 * - `bastion`: the process lab behind a bastion, with data directories that Quorate takes for mount points.
 * - `hosts`: the hosts lab, with real mount points and a firewall that leaves the worker only SSH. It needs root.
 */
export type LabKind = 'plain' | 'bastion' | 'hosts'

/** What a stack and the demo need of a lab. */
export interface StackLab {
  readonly id: string
  readonly cluster: string
  readonly inventory: string
  readonly members: Readonly<Record<string, string>>
  readonly spares: readonly string[]
  /** Where clients other than the worker reach the member on a host. */
  host(name: string): { readonly address: string; readonly clientPort: number }
  /** Returns false only if the host says that etcd does not run. */
  etcdRuns(host: string): Promise<boolean>
  start(): Promise<void>
  stop(): Promise<void>
}

interface Wanted {
  readonly kind: LabKind
  readonly directory: string
  readonly programs: EtcdBinaries
  /** The names of more clusters, with one member each. Only for the process lab. */
  readonly singles: readonly string[]
  readonly say: (line: string) => void
}

/** Prepares a process lab, which `start` starts. A hosts lab is running when this returns. */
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

/** The exit code of `etcd-status` and of `systemctl is-active` while etcd does not run. */
const NOT_RUNNING = 3
