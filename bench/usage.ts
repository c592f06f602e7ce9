// Reads process resource usage from /proc. Source: proc_pid_status(5), proc_pid_stat(5), proc_stat(5).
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
 * Starts measuring the whole machine. The returned function reports the CPU time of the given processes, the CPU time
 * of everything else (etcd, programs on the hosts and the command), the idle time and the number of new processes.
 */
export function measureUsage(pids: Readonly<Record<string, number>>): () => string {
  const read = (): Readonly<Record<string, number>> => {
    const stat = readFileSync('/proc/stat', 'utf8')
    const [user = 0, nice = 0, system = 0, idle = 0, ioWait = 0, irq = 0, softIrq = 0, steal = 0] =
      stat.match(/\d+/g)?.map((ticks) => Number(ticks) * 10) ?? []
    const own = Object.entries(pids).map(([name, pid]) => [name, readCpuMs(pid)] as const)
    const others = own.reduce((left, [, ms]) => left - ms, user + nice + system + irq + softIrq)
    const forks = Number(/^processes (\d+)/m.exec(stat)?.[1])
    return { ...Object.fromEntries(own), others, idle: idle + ioWait, steal, forks }
  }
  const before = read()
  return () => {
    const used = Object.entries(read()).map(([name, value]) => [name, value - (before[name] ?? NaN)] as const)
    const texts = used.map(([name, value]) => (name === 'forks' ? `${value} forks` : `${name} ${value} ms`))
    return `CPU time: ${texts.join(', ')}`
  }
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
