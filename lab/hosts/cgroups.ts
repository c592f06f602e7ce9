import { existsSync, mkdirSync, readdirSync, readFileSync, rmdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'

/**
 * A host's control groups, used to freeze or kill the whole host. The host's systemd needs `quorate-N/HOST` in cgroup2,
 * and also in the named hierarchy if the machine uses cgroup v1 as well.
 */
export interface ControlGroup {
  /** The first process of the host joins these directories. */
  readonly directories: readonly string[]
  /** Returns the PIDs in the group and its descendants. */
  processes(): readonly number[]
  /** Kills all processes, including frozen ones, and waits until they are gone. */
  kill(): Promise<void>
  freeze(frozen: boolean): void
  isFrozen(): boolean
  /** Removes the directories. They must not contain processes. */
  remove(): Promise<void>
}

export function controlGroup(name: string): ControlGroup {
  const { unified, others } = hierarchies()
  const main = join(unified, name)
  const directories = [unified, ...others].map((hierarchy) => join(hierarchy, name))
  const processes = (): readonly number[] => processesBelow(main)
  return {
    directories,
    processes,
    async kill() {
      if (!existsSync(main)) return
      const deadline = Date.now() + KILLED_WITHIN_MS
      while (processes().length > 0) {
        writeFileSync(join(main, 'cgroup.kill'), '1')
        await sleep(20)
        if (Date.now() > deadline)
          throw new Error(`Processes ${processes().join(', ')} in ${main} could not be killed.`)
      }
    },
    freeze: (frozen) => writeFileSync(join(main, 'cgroup.freeze'), frozen ? '1' : '0'),
    isFrozen() {
      const file = join(main, 'cgroup.freeze')
      return existsSync(file) && readFileSync(file, 'utf8').trim() === '1'
    },
    async remove() {
      for (const directory of directories) await removeTree(directory)
    },
  }
}

export function makeControlGroup({ directories }: ControlGroup): void {
  for (const directory of directories) mkdirSync(directory, { recursive: true })
}

const KILLED_WITHIN_MS = 20_000
const REMOVED_WITHIN_MS = 5_000

interface Hierarchies {
  readonly unified: string
  /** systemd's named hierarchy, if the machine also uses cgroup v1. */
  readonly others: readonly string[]
}

/** Source: proc_pid_mountinfo(5). The mount point is the fifth field. The type and the options follow the hyphen. */
function hierarchies(): Hierarchies {
  const mounts = readFileSync('/proc/self/mountinfo', 'utf8')
    .split('\n')
    .map((line) => line.split(' '))
  const ofType = (type: string, option = '') =>
    mounts.flatMap((fields) => {
      const [found, , options = ''] = fields.slice(fields.indexOf('-') + 1)
      const place = fields[4]
      return found === type && options.split(',').some((each) => option === '' || each === option) && place
        ? [place]
        : []
    })
  const [unified] = ofType('cgroup2')
  if (unified === undefined)
    throw new Error('A hosts lab requires cgroup2, which is not mounted on this machine.')
  return { unified, others: ofType('cgroup', 'name=systemd') }
}

function processesBelow(directory: string): number[] {
  let text: string
  try {
    text = readFileSync(join(directory, 'cgroup.procs'), 'utf8')
  } catch {
    return []
  }
  const own = text.split('\n').filter(Boolean).map(Number)
  return [...own, ...subdirectories(directory).flatMap(processesBelow)]
}

async function removeTree(directory: string): Promise<void> {
  if (!existsSync(directory)) return
  for (const below of subdirectories(directory)) await removeTree(below)
  const deadline = Date.now() + REMOVED_WITHIN_MS
  for (;;) {
    try {
      return rmdirSync(directory)
    } catch (error) {
      // The directory stays busy briefly after its last process exits.
      if (!existsSync(directory)) return
      if (Date.now() > deadline) throw error
    }
    await sleep(20)
  }
}

function subdirectories(directory: string): string[] {
  try {
    return readdirSync(directory, { withFileTypes: true })
      .filter((entry) => entry.isDirectory())
      .map(({ name }) => join(directory, name))
  } catch {
    return []
  }
}
