// Reads what processes use from /proc. Source: proc_pid_status(5), proc_pid_stat(5).
import { readFileSync } from 'node:fs'
import process from 'node:process'
import { setTimeout as sleep } from 'node:timers/promises'

/** The resident memory of a process. */
export function megabytes(pid: number): number {
  return Number(/VmRSS:\s+(\d+)/.exec(readFileSync(`/proc/${pid}/status`, 'utf8'))?.[1]) / 1024
}

/** The processor time of a process. Linux counts it in hundredths of a second. */
export const processorMs = (pid: number): number => statMs(pid, 11)

/** The processor time of the children of this process that have ended. */
export const childrenMs = (): number => statMs(process.pid, 13)

function statMs(pid: number, userField: number): number {
  const fields = readFileSync(`/proc/${pid}/stat`, 'utf8')
    .replace(/^.*\) /, '')
    .split(' ')
  return (Number(fields[userField]) + Number(fields[userField + 1])) * 10
}

/** Waits until a worker has added its ended runs to the record. It looks for them every three seconds. */
export async function untilIdle(worker: number): Promise<void> {
  for (let looks = 0; looks < 75; looks++) {
    const before = processorMs(worker)
    await sleep(4000)
    if (processorMs(worker) - before < 300) return
  }
  throw new Error('The worker was still busy five minutes after its last run.')
}
