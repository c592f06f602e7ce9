import { execFile } from 'node:child_process'
import { readFileSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { controlGroup } from '../../../lab/hosts/cgroups.ts'
import { copyDisks, machinePaths } from '../../../lab/hosts/disks.ts'
import type { HostsLab } from '../../../lab/hosts/handle.ts'
import { labNames } from '../../../lab/hosts/names.ts'

/** A path that a power cut would change. An empty description means that the path does not exist. */
export interface Unflushed {
  readonly path: string
  readonly live: string
  readonly disk: string
}

/** Paths that the operating system and the container runtimes write. Docker's containers are compared. */
const ofOthers = {
  root: String.raw`\./(var/(log|tmp|cache)|etc/cni|opt/(cni|containerd)|usr/libexec|root/\.docker|etc/\.[^/]*)`,
  varLib: String.raw`\./(containerd|kubelet|systemd|sudo|private|haproxy|dbus|docker/([^c].*|containerd)|docker/containers/[^/]*/([^ch].*|hosts|hostname|checkpoints|[^/]*\.log))`,
}

const groupOf = (lab: HostsLab, host: string) => controlGroup(`${labNames(lab.number).group}/${host}`)

/** Returns what a power cut at this instant would change on a host. The host is only frozen meanwhile. */
export async function findUnflushed(lab: HostsLab, host: string): Promise<readonly Unflushed[]> {
  const { upper, mount, systemDisk, disk, etcdDisk } = machinePaths(lab.directory, host)
  const words = {
    [systemDisk]: ['upper', upper, '', ofOthers.root],
    [disk]: ['.', join(mount, 'var/lib'), '/var/lib', ofOthers.varLib],
    [etcdDisk]: ['.', join(mount, 'var/lib/etcd'), '/var/lib/etcd', 'nothing'],
  }
  const group = groupOf(lab, host)
  const [supervisor = ''] = readFileSync(
    join(group.directories[0] ?? '', 'supervisor/cgroup.procs'),
    'utf8',
  ).split('\n')
  const inMounts = ['--target', supervisor, '--mount', 'unshare', '--mount', '--propagation', 'private']
  const listings: string[] = []
  group.freeze(true)
  try {
    await group.untilFrozen()
    for (const { image, copy } of await copyDisks(lab.directory, host)) {
      const argv = [...inMounts, 'sh', join(__dirname, 'list-both.sh'), copy, ...(words[image] ?? [])]
      listings.push((await promisify(execFile)('nsenter', argv, { maxBuffer: 2 ** 26 })).stdout)
      rmSync(copy)
    }
  } finally {
    group.freeze(false)
  }
  return listings.flatMap(differences)
}

function differences(listing: string): Unflushed[] {
  const paths = new Map<string, { live: string; disk: string }>()
  for (const line of listing.split('\n').filter(Boolean)) {
    const [side, path = '', fact] = line.split('\t')
    const seen = paths.get(path) ?? { live: '', disk: '' }
    seen[side === 'live' ? 'live' : 'disk'] += fact
    paths.set(path, seen)
  }
  return [...paths].flatMap(([path, { live, disk }]) => (live === disk ? [] : [{ path, live, disk }]))
}

/** Returns true if a process named etcd runs on a host. */
export const runsEtcd = (lab: HostsLab, host: string): boolean =>
  groupOf(lab, host)
    .processes()
    .some((pid) => {
      try {
        return readFileSync(`/proc/${pid}/comm`, 'utf8') === 'etcd\n'
      } catch {
        return false
      }
    })
