// Reads process resource usage from /proc. Source: proc_pid_status(5), proc_pid_stat(5).
import { readFileSync } from 'node:fs'
import process from 'node:process'
import { setTimeout as sleep } from 'node:timers/promises'

/** Returns the resident memory of a process. */
export function megabytes(pid: number): number {
  return Number(/VmRSS:\s+(\d+)/.exec(readFileSync(`/proc/${pid}/status`, 'utf8'))?.[1]) / 1024
}

/** Returns the CPU time of a process. Linux reports it in hundredths of a second. */
export const readCpuMs = (pid: number): number => statMs(pid, 11)

/** Returns the CPU time of this process's children that have exited. */
export const readChildrenCpuMs = (): number => statMs(process.pid, 13)

function statMs(pid: number, userField: number): number {
  const fields = readFileSync(`/proc/${pid}/stat`, 'utf8')
    .replace(/^.*\) /, '')
    .split(' ')
  return (Number(fields[userField]) + Number(fields[userField + 1])) * 10
}

/**
 * Waits until a worker has written its finished runs to the audit log. The worker polls for them every three seconds.
 */
export async function untilIdle(worker: number): Promise<void> {
  for (let looks = 0; looks < 75; looks++) {
    const before = readCpuMs(worker)
    await sleep(4000)
    if (readCpuMs(worker) - before < 300) return
  }
  throw new Error('The worker was still busy five minutes after its last run.')
}
