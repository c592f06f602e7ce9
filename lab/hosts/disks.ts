import { existsSync, mkdirSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import { runCommand } from '../programs/run-command.ts'
import { readLabScript } from '../script.ts'
import { canRunEtcd, type HostsLabRecord, type RecordedHost } from './record.ts'

/** Returns a host's paths under the lab's directory. */
export function machinePaths(directory: string, host: string) {
  const root = join(directory, 'hosts', host)
  const system = join(root, 'system')
  return {
    root,
    /** The files for `systemDisk` until it is created, and then the directory that it is mounted on. */
    system,
    /** The upper layer of the host's overlay file system. */
    upper: join(system, 'upper'),
    mount: join(root, 'mount'),
    systemDisk: join(root, 'system.img'),
    disk: join(root, 'disk.img'),
    etcdDisk: join(root, 'etcd.img'),
    console: join(root, 'console.log'),
  }
}

/** Returns the disk images that a host has. */
function imagesOf(directory: string, host: string): string[] {
  const { systemDisk, disk, etcdDisk } = machinePaths(directory, host)
  return [systemDisk, disk, etcdDisk].filter((image) => existsSync(image))
}

/**
 * Creates a host's `/var/lib` disk as a sparse file. It is a separate file system so that tests can fill it. In a
 * `company` lab, etcd's data directory gets its own disk.
 */
export async function makeDisks(lab: HostsLabRecord, host: RecordedHost): Promise<void> {
  const lower = lab.layers.at(-1) ?? ''
  const { disk, etcdDisk } = machinePaths(lab.directory, host.name)
  await makeImage(lab, '-d', join(lower, 'var/lib'), disk)
  if (lab.company && canRunEtcd(host)) await makeImage(lab, etcdDisk)
}

/** Moves the upper layer of a host's overlay file system to a disk. Call this after writing the host's files. */
export async function makeSystemDisk(lab: HostsLabRecord, host: RecordedHost): Promise<void> {
  const { system, upper, systemDisk } = machinePaths(lab.directory, host.name)
  await makeImage(lab, '-d', system, systemDisk)
  rmSync(upper, { recursive: true })
}

/** Moves the host-specific files under `/var/lib` to the host's disk, and adds `copies` (name to local directory). */
export async function fillDisk(
  directory: string,
  host: string,
  copies: Readonly<Record<string, string>>,
): Promise<void> {
  const { disk, mount, upper } = machinePaths(directory, host)
  const words = [disk, mount, join(upper, 'var/lib'), ...Object.entries(copies).flat()]
  mkdirSync(mount, { recursive: true })
  await runCommand('unshare', withPrivateMounts('hosts/populate-disk.sh', 'fill', words), {
    timeoutMs: COPY_TIMEOUT_MS,
  })
}

/**
 * Copies each disk image of a frozen host to `IMAGE.cut`. The copies lack everything that the host has not flushed.
 * Returns the paths of the images and their copies.
 */
export async function copyDisks(directory: string, host: string) {
  const pairs = imagesOf(directory, host).map((image) => ({ image, copy: `${image}.cut` }))
  const script = readLabScript('hosts/copy-disk.sh')
  for (const { image, copy } of pairs)
    await runCommand('sh', ['-c', script, 'copy-disk', image, copy], { timeoutMs: COPY_TIMEOUT_MS })
  return pairs
}

/** Returns the arguments for `unshare` that run a script in its own mount namespace. `name` becomes its `$0`. */
export function withPrivateMounts(script: `${string}.sh`, name: string, words: readonly string[]): string[] {
  return ['--mount', '--propagation', 'private', 'sh', '-c', readLabScript(script), name, ...words]
}

/** The control plane images total 280 MB, and all hosts may copy them at the same time. */
const COPY_TIMEOUT_MS = 5 * 60_000

function makeImage({ diskGiB }: HostsLabRecord, ...words: readonly string[]): Promise<string> {
  const quick = ['-q', '-F', '-m', '0', '-E', 'lazy_itable_init=1,lazy_journal_init=1']
  return runCommand('mkfs.ext4', [...quick, ...words, `${diskGiB}G`], { timeoutMs: 60_000 })
}
