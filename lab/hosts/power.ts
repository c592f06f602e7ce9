import { readdirSync, readlinkSync, renameSync } from 'node:fs'
import type { ControlGroup } from './cgroups.ts'
import { copyDisks } from './disks.ts'

/**
 * Kills all processes of a host and discards what it has not flushed to its disks. `leader` is the PID of its init
 * process.
 *
 * Killing the processes unmounts the file systems, which flushes them. The images are therefore copied first, and
 * then replaced with their copies, so that the flush goes to files that no longer have a name.
 */
export async function cutPower(
  directory: string,
  host: string,
  group: ControlGroup,
  leader: number,
): Promise<void> {
  try {
    group.freeze(true)
    // A process that was started with `Machine.run` would otherwise keep writing, and etcd would keep acknowledging.
    for (const pid of outside(group, leader)) group.adopt(pid)
    await group.untilFrozen()
    for (const { image, copy } of await copyDisks(directory, host)) renameSync(copy, image)
  } finally {
    await group.kill()
  }
}

/** Returns the processes that are in a host's PID namespace, but not in its control group. */
function outside(group: ControlGroup, leader: number): number[] {
  const namespace = namespaceOf(leader)
  const inside = new Set(group.processes())
  const all = readdirSync('/proc').map(Number).filter(Number.isInteger)
  return namespace === undefined
    ? []
    : all.filter((pid) => !inside.has(pid) && namespaceOf(pid) === namespace)
}

function namespaceOf(pid: number): string | undefined {
  try {
    return readlinkSync(`/proc/${pid}/ns/pid`)
  } catch {
    return undefined
  }
}
