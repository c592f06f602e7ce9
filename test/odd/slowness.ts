import { existsSync, mkdirSync, readFileSync, rmdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { controlGroup } from '../../lab/hosts/cgroups.ts'
import { labNames } from '../../lab/hosts/names.ts'
import { signal as signalling } from './injections.ts'
import type { Setup } from './setup.ts'
import type { Site } from './site.ts'

/** Slows something down until the signal aborts, and then undoes that. None of these costs CPU. */
export type Slowness = Setup['slowness'][number]

const wait = (ms: number, signal: AbortSignal) => sleep(ms, undefined, { signal }).catch(() => undefined)

/** Runs `work` on a slow site. The witness looks before and after, so that its own timeouts tell the truth. */
export async function whileSlow<Result>(site: Site, work: () => Promise<Result>): Promise<Result> {
  const ended = new AbortController()
  const slowing = Promise.all(site.setup.slowness.map((slow) => slow(site, ended.signal)))
  // The error is thrown below.
  slowing.catch(() => undefined)
  try {
    return await work()
  } finally {
    ended.abort()
    await slowing
  }
}

interface Cycle {
  readonly runsMs: number
  readonly standsMs: (round: number) => number
  readonly suspend: (suspended: boolean, round: number) => unknown
}

async function suspendInTurns({ runsMs, standsMs, suspend }: Cycle, signal: AbortSignal): Promise<void> {
  for (let round = 0; !signal.aborted; round++) {
    await suspend(true, round)
    await wait(standsMs(round), signal)
    await suspend(false, round)
    await wait(runsMs, signal)
  }
}

const running = ({ lab, machines }: Site) => machines.filter((machine) => lab.state(machine) === 'up')

/** Each host runs for a third of the time, as under a CPU quota. Their periods differ, so they drift apart. */
export const starveHosts: Slowness = (site, signal) =>
  Promise.all(
    running(site).map((machine, index) => {
      const suspend = (suspended: boolean) => (suspended ? site.lab.freeze(machine) : site.lab.thaw(machine))
      return suspendInTurns({ runsMs: 120, standsMs: () => 230 + 10 * index, suspend }, signal)
    }),
  )

/** One member after another stands still for four seconds, twice as long as the first try of a read. */
export const pauseMembers: Slowness = (site, signal) => {
  const places = site.places.filter(({ host }) => !site.off.has(host))
  const suspend = (suspended: boolean, round: number) => {
    const place = places[(site.pick + round) % places.length] ?? site.victim
    return site.shell(place, `${signalling(suspended ? 'STOP' : 'CONT')} || true`)
  }
  return suspendInTurns({ runsMs: 7000, standsMs: () => 4000, suspend }, signal)
}

/** The worker and Temporal run for half of the time. Once a minute each misses the heartbeat timeout, as when it swaps. */
export const starveWorker: Slowness = ({ operator }, signal) =>
  Promise.all(
    operator.pids().map((pid, index) => {
      const standsMs = (round: number) => (round % 100 === 20 + 50 * index ? 12_000 : 240 + 20 * index)
      const suspend = (suspended: boolean) => process.kill(pid, suspended ? 'SIGSTOP' : 'SIGCONT')
      return suspendInTurns({ runsMs: 250, standsMs, suspend }, signal)
    }),
  )

const blkio = '/sys/fs/cgroup/blkio'

/**
 * Each host's disk takes 20 writes and 10 MB a second. Source: Linux, Documentation/admin-guide/cgroup-v1/
 * blkio-controller.rst, and `io.max` in cgroup-v2.rst.
 */
export const throttleDisks: Slowness = (site, signal) =>
  Promise.all(
    running(site).map(async (machine) => {
      const device = (await site.lab.run(machine, ['mountpoint', '--fs-devno', '/var/lib'])).stdout.trim()
      const undo = (existsSync(blkio) ? throttleInV1 : throttleInV2)(
        labNames(site.lab.number).group,
        machine,
        device,
      )
      await wait(3_600_000, signal)
      await undo()
    }),
  )

function throttleInV1(lab: string, machine: string, device: string): () => Promise<void> {
  const group = join(blkio, `${lab}-${machine}`)
  mkdirSync(group, { recursive: true })
  writeFileSync(join(group, 'blkio.throttle.write_iops_device'), `${device} 20`)
  writeFileSync(join(group, 'blkio.throttle.write_bps_device'), `${device} 10000000`)
  move(controlGroup(`${lab}/${machine}`).processes(), group)
  const members = () =>
    readFileSync(join(group, 'cgroup.procs'), 'utf8').split('\n').filter(Boolean).map(Number)
  return async () => {
    for (; members().length > 0; await sleep(20)) move(members(), blkio)
    rmdirSync(group)
  }
}

function move(pids: readonly number[], group: string): void {
  for (const pid of pids)
    try {
      writeFileSync(join(group, 'cgroup.procs'), String(pid))
    } catch (error) {
      if (existsSync(`/proc/${pid}`) && (error as NodeJS.ErrnoException).code !== 'ESRCH') throw error
    }
}

function throttleInV2(lab: string, machine: string, device: string): () => Promise<void> {
  const [parent = ''] = controlGroup(lab).directories
  writeFileSync(join(parent, 'cgroup.subtree_control'), '+io')
  const limit = (limits: string) => writeFileSync(join(parent, machine, 'io.max'), `${device} ${limits}`)
  limit('wiops=20 wbps=10000000')
  return async () => limit('wiops=max wbps=max')
}
