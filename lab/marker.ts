import { execFile } from 'node:child_process'
import { readdir, readFile } from 'node:fs/promises'
import { platform } from 'node:os'
import { promisify } from 'node:util'

/**
 * The value of the variable QUORATE_LAB. All processes of a lab have it in their environment, including those that
 * start over SSH and in remote jobs. So all of them are found when the lab ends. For the processes of a host the value
 * contains its name: `ID/h1`.
 */
export interface ProcessMark {
  readonly lab: string
  readonly host?: string
}

export interface MarkedProcess {
  readonly pid: number
  readonly command: string
}

export function markOf({ lab, host }: ProcessMark): string {
  return host === undefined ? lab : `${lab}/${host}`
}

export function markEnvironment(mark: ProcessMark): Record<string, string> {
  return { QUORATE_LAB: markOf(mark) }
}

/**
 * Finds the running processes with a mark. Those of a lab include those of its hosts. Processes of other users are not
 * found, and on macOS neither are programs of the system, such as `sh` and `sleep`, which hide their environment.
 */
export async function findMarked(mark: ProcessMark): Promise<MarkedProcess[]> {
  const exact = `QUORATE_LAB=${markOf(mark)}`
  const carries = (entry: string): boolean => entry === exact || entry.startsWith(`${exact}/`)
  return platform() === 'linux' ? await findInProc(carries) : await findWithPs(carries)
}

/**
 * Ends all processes with a mark. It sends SIGTERM, and SIGKILL after `graceMs`, or only SIGKILL if that is 0.
 * It returns when two searches in a row have found none, because a process may start another one during a search.
 * It throws when a process still runs 10 s after `graceMs`.
 */
export async function endMarked(mark: ProcessMark, graceMs = 0): Promise<void> {
  const startedMs = Date.now()
  const terminated = new Set<number>()
  let emptySearches = 0
  while (emptySearches < 2) {
    const found = await findMarked(mark)
    emptySearches = found.length === 0 ? emptySearches + 1 : 0
    const elapsedMs = Date.now() - startedMs
    if (found.length > 0 && elapsedMs > graceMs + KILLING_TAKES_AT_MOST_MS) throw new Error(survivors(found))
    for (const { pid } of found) {
      if (elapsedMs >= graceMs) send(pid, 'SIGKILL')
      else if (!terminated.has(pid)) send(pid, 'SIGTERM')
      terminated.add(pid)
    }
    if (found.length > 0) await new Promise((resolve) => setTimeout(resolve, 20))
  }
}

const KILLING_TAKES_AT_MOST_MS = 10_000

type Carries = (environmentEntry: string) => boolean

async function findInProc(carries: Carries): Promise<MarkedProcess[]> {
  const pids = (await readdir('/proc')).filter((name) => /^\d+$/.test(name)).map(Number)
  const found = await Promise.all(pids.map((pid) => readMarked(pid, carries)))
  return found.filter((process) => process !== undefined)
}

async function readMarked(pid: number, carries: Carries): Promise<MarkedProcess | undefined> {
  try {
    const environment = (await readFile(`/proc/${pid}/environ`, 'utf8')).split('\0')
    if (!environment.some(carries)) return undefined
    const command = (await readFile(`/proc/${pid}/cmdline`, 'utf8')).split('\0').join(' ').trim()
    return { pid, command }
  } catch {
    // The process has ended, or belongs to another user.
    return undefined
  }
}

async function findWithPs(carries: Carries): Promise<MarkedProcess[]> {
  const { stdout } = await promisify(execFile)('ps', ['axeww', '-o', 'pid=,command='], {
    maxBuffer: 64 * 1024 * 1024,
  })
  return stdout
    .split('\n')
    .filter((line) => line.split(/\s+/).some(carries))
    .map((line) => ({
      pid: Number.parseInt(line, 10),
      command: line.trim().split(/\s+/).slice(1, 3).join(' '),
    }))
}

function send(pid: number, signal: NodeJS.Signals): void {
  try {
    process.kill(pid, signal)
  } catch {
    // The process has ended.
  }
}

function survivors(found: readonly MarkedProcess[]): string {
  const list = found.map(({ pid, command }) => `${pid} (${command.slice(0, 80)})`).join(', ')
  return `Some processes of the lab could not be ended: ${list}. End them by hand with "kill -9".`
}
