import { existsSync, mkdirSync, readdirSync, readFileSync, rmdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { pollUntil, retryFor } from '../poll.ts'

export type ControlGroup = ReturnType<typeof controlGroup>

/**
 * Returns a host's control groups, used to freeze or kill the whole host. The host's systemd needs `quorate-N/HOST` in
 * cgroup2, and also in the named hierarchy if the machine uses cgroup v1 as well.
 */
export function controlGroup(name: string) {
  const { unified, others } = hierarchies()
  const main = join(unified, name)
  const directories = [unified, ...others].map((hierarchy) => join(hierarchy, name))
  const processes = (): readonly number[] => processesBelow(main)
  return {
    /** The first process of the host joins these directories. */
    directories,
    /** Returns the PIDs in the group and its descendants. */
    processes,
    create() {
      for (const directory of directories) mkdirSync(directory, { recursive: true })
    },
    /** Kills all processes, including frozen ones, and waits until they are gone. */
    async kill() {
      const killRemaining = (): boolean => {
        const isEmpty = processes().length === 0
        if (!isEmpty) writeFileSync(join(main, 'cgroup.kill'), '1')
        return isEmpty
      }
      if (!(await pollUntil(killRemaining, KILLED_WITHIN_MS, 20)))
        throw new Error(`Processes ${processes().join(', ')} in ${main} could not be killed.`)
    },
    freeze: (frozen: boolean) => writeFileSync(join(main, 'cgroup.freeze'), frozen ? '1' : '0'),
    /** Waits until all processes have stopped after `freeze`. A process finishes its system call first. */
    async untilFrozen() {
      const hasStopped = () => /^frozen 1$/m.test(readFileSync(join(main, 'cgroup.events'), 'utf8'))
      if (!(await pollUntil(hasStopped, FROZEN_WITHIN_MS, 2)))
        throw new Error(`The processes in ${main} could not be frozen.`)
    },
    /** Moves a process into the group, unless it has exited. */
    adopt(pid: number) {
      mkdirSync(join(main, 'adopted'), { recursive: true })
      try {
        writeFileSync(join(main, 'adopted', 'cgroup.procs'), String(pid))
      } catch (error) {
        if (existsSync(`/proc/${pid}`)) throw error
      }
    },
    isFrozen() {
      const file = join(main, 'cgroup.freeze')
      return existsSync(file) && readFileSync(file, 'utf8').trim() === '1'
    },
    /** Removes the directories. They must not contain processes. */
    async remove() {
      for (const directory of directories) await removeTree(directory)
    },
  }
}

const KILLED_WITHIN_MS = 20_000
const FROZEN_WITHIN_MS = 60_000
const REMOVED_WITHIN_MS = 5_000

/** Source: proc_pid_mountinfo(5). The mount point is the fifth field. The type and the options follow the hyphen. */
function hierarchies() {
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
  // `others` is systemd's named hierarchy, if the machine also uses cgroup v1.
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
  // The directory stays busy briefly after its last process exits. Another process may also remove it first.
  await retryFor(() => existsSync(directory) && rmdirSync(directory), REMOVED_WITHIN_MS, 20)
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
