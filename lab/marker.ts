import { execFile } from 'node:child_process'
import { readdir, readFile } from 'node:fs/promises'
import { platform } from 'node:os'
import { promisify } from 'node:util'

/**
 * The value of the QUORATE_LAB environment variable. Every process in a lab has this variable, including those started
 * over SSH and in remote jobs, so that they can all be found when the lab stops. For a host's processes, the value
 * includes the host name: `ID/h1`.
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
 * Finds the running processes with the given QUORATE_LAB value. A lab's value also matches its hosts' processes. Does
 * not find other users' processes or, on macOS, system programs such as `sh` and `sleep`, which hide their environment.
 */
export async function findMarked(mark: ProcessMark): Promise<MarkedProcess[]> {
  const exact = `QUORATE_LAB=${markOf(mark)}`
  const carries = (entry: string): boolean => entry === exact || entry.startsWith(`${exact}/`)
  return platform() === 'linux' ? await findInProc(carries) : await findWithPs(carries)
}

/**
 * Terminates all processes with the given QUORATE_LAB value. Sends SIGTERM, then SIGKILL after `graceMs` (only SIGKILL
 * if `graceMs` is 0). Returns after two consecutive scans find nothing, because a process can spawn another during a
 * scan. Throws if a process is still running 10 s after `graceMs`.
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
      if (elapsedMs >= graceMs) sendSignal(pid, 'SIGKILL')
      else if (!terminated.has(pid)) sendSignal(pid, 'SIGTERM')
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
    // The process has exited or belongs to another user.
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

/** Signals a process, or a process group if `pid` is negative. Ignores an unknown signal. */
export function sendSignal(pid: number, signal: string): void {
  try {
    process.kill(pid, signal)
  } catch {
    // The process has already exited.
  }
}

function survivors(found: readonly MarkedProcess[]): string {
  const list = found.map(({ pid, command }) => `${pid} (${command.slice(0, 80)})`).join(', ')
  return `Could not terminate some lab processes: ${list}. Kill them manually with "kill -9".`
}
