import { hostname } from 'node:os'
import process from 'node:process'
import { isAlive } from '../disk/process.ts'

/** Returns undefined for a worker on another machine, or in a container that had this process ID. */
export function isWorkerRunning(identity: string): boolean | undefined {
  const [, pid, machine] = /^(\d+)@(\S+)/.exec(identity) ?? []
  return machine === hostname() && Number(pid) !== process.pid ? isAlive(Number(pid)) : undefined
}
