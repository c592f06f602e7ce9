import { readFileSync } from 'node:fs'
import { errorCodeOf } from '../dsl/util/text.ts'

/**
 * Returns the start time of a process in clock ticks since boot, which is used to detect PID reuse. Returns undefined
 * if the process does not exist, or outside Linux.
 */
export function startedTicks(pid: number): string | undefined {
  try {
    const stat = readFileSync(`/proc/${pid}/stat`, 'utf8')
    // proc_pid_stat(5): the start time is field 22. Field 2 is a name, which may contain spaces and parentheses.
    return stat.slice(stat.lastIndexOf(')') + 2).split(' ')[19]
  } catch {
    return undefined
  }
}

/**
 * True if a process is running on this machine, even if it belongs to another user. `started` is an earlier result of
 * `startedTicks`, which rules out another process with the same ID.
 */
export function isAlive(pid: number, started?: string): boolean {
  if (pid <= 0 || (started !== undefined && (startedTicks(pid) ?? started) !== started)) return false
  try {
    process.kill(pid, 0)
    return true
  } catch (error) {
    return errorCodeOf(error) !== 'ESRCH'
  }
}
