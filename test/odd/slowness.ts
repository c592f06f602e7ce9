import { existsSync, mkdirSync, readFileSync, rmdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { controlGroup } from '../../lab/hosts/cgroups.ts'
import { labNames } from '../../lab/hosts/names.ts'
import { signal as signalling } from './injections.ts'
import type { Setup } from './setup.ts'
import type { Site } from './site.ts'

/** Slows something down until the signal is aborted, then restores it. None of these use CPU time. */
export type Slowness = Setup['slowness'][number]

const wait = (ms: number, signal: AbortSignal) => sleep(ms, undefined, { signal }).catch(() => undefined)

/** Runs `work` with the slowdowns applied. The witness only checks before and after, so its timeouts stay reliable. */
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

/** Suspends each member in turn for four seconds, twice the timeout of the first read attempt. */
export const pauseMembers: Slowness = (site, signal) => {
  const places = site.places.filter(({ host }) => !site.off.has(host))
  const suspend = (suspended: boolean, round: number) => {
    const place = places[(site.pick + round) % places.length] ?? site.victim
    return site.shell(place, `${signalling(suspended ? 'STOP' : 'CONT')} || true`)
  }
  return suspendInTurns({ runsMs: 7000, standsMs: () => 4000, suspend }, signal)
}

/**
 * Suspends the worker and Temporal half of the time. Each also misses the heartbeat timeout, as if swapping: twice in the
 * first two minutes, then at doubling intervals. A miss restarts the step, so a fixed interval would rule out every step
 * that takes longer.
 */
export const starveWorker: Slowness = ({ operator }, signal) =>
  Promise.all(
    operator.pids().map((pid, index) => {
      const misses = (round: number) => Number.isInteger(Math.log2((round + 80 - 50 * index) / 100))
      const standsMs = (round: number) =>
        round >= 20 + 50 * index && misses(round) ? 12_000 : 240 + 20 * index
      const suspend = (suspended: boolean) => process.kill(pid, suspended ? 'SIGSTOP' : 'SIGCONT')
      return suspendInTurns({ runsMs: 250, standsMs, suspend }, signal)
    }),
  )

/** Limits of a controller, as the files and values of cgroup v1 and v2. Source: Linux, Documentation/admin-guide. */
interface Limits {
  readonly v1: { readonly controller: string; readonly files: Readonly<Record<string, string>> }
  readonly v2: { readonly controller: string; readonly limited: string; readonly free: string }
}

const limitHosts =
  (limitsOf: (site: Site, machine: string) => Limits | Promise<Limits>): Slowness =>
  (site, signal) =>
    Promise.all(
      site.machines
        .filter((machine) => site.lab.state(machine) === 'up')
        .map(async (machine) => {
          const { v1, v2 } = await limitsOf(site, machine)
          const lab = labNames(site.lab.number).group
          const isV1 = existsSync(join(hierarchies, v1.controller, 'tasks'))
          const undo = isV1 ? limitInV1(lab, machine, v1) : limitInV2(lab, machine, v2)
          await wait(3_600_000, signal)
          await undo()
        }),
    )

/** Limits each host to an eighth of a CPU. A host is throttled for up to 350 ms when it has used its quota. */
export const starveHosts = limitHosts(() => ({
  v1: { controller: 'cpu', files: { 'cpu.cfs_period_us': '400000', 'cpu.cfs_quota_us': '50000' } },
  v2: { controller: 'cpu', limited: '50000 400000', free: 'max' },
}))

/** Limits each host's disk to 40 writes and 20 MB per second. */
export const throttleDisks = limitHosts(async ({ lab }, machine) => {
  const device = (await lab.run(machine, ['mountpoint', '--fs-devno', '/var/lib'])).stdout.trim()
  const files = {
    'blkio.throttle.write_iops_device': `${device} 40`,
    'blkio.throttle.write_bps_device': `${device} 20000000`,
  }
  return {
    v1: { controller: 'blkio', files },
    v2: {
      controller: 'io',
      limited: `${device} wiops=40 wbps=20000000`,
      free: `${device} wiops=max wbps=max`,
    },
  }
})

const hierarchies = '/sys/fs/cgroup'

function limitInV1(lab: string, machine: string, { controller, files }: Limits['v1']): () => Promise<void> {
  const group = join(hierarchies, controller, `${lab}-${machine}`)
  mkdirSync(group, { recursive: true })
  for (const [file, value] of Object.entries(files)) writeFileSync(join(group, file), value)
  move(controlGroup(`${lab}/${machine}`).processes(), group)
  const members = () =>
    readFileSync(join(group, 'cgroup.procs'), 'utf8').split('\n').filter(Boolean).map(Number)
  return async () => {
    for (; members().length > 0; await sleep(20)) move(members(), join(hierarchies, controller))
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

function limitInV2(lab: string, machine: string, limits: Limits['v2']): () => Promise<void> {
  const [parent = ''] = controlGroup(lab).directories
  const file = join(parent, machine, `${limits.controller}.max`)
  writeFileSync(join(parent, 'cgroup.subtree_control'), `+${limits.controller}`)
  writeFileSync(file, limits.limited)
  return async () => writeFileSync(file, limits.free)
}
