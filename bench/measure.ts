import process from 'node:process'
import { setTimeout as sleep } from 'node:timers/promises'
import { measureDowntime } from '../lab/downtime.ts'
import type { HostsLab } from '../lab/hosts/handle.ts'
import { startWriter, type Writer } from '../lab/writer.ts'
import { lightClient } from './light-client.ts'
import { clockText } from './timeline.ts'
import { megabytes } from './usage.ts'
import { healthPort } from './world.ts'

/** Times in milliseconds, memory in megabytes. */
export type Figures = Readonly<Partial<Record<Figure, number>>>

export type Figure =
  | 'whole run'
  | 'downtime of a member'
  | 'longest gap between writes'
  | 'first write'
  | 'until the question'
  | 'one step'
  | 'first step of 95 %'
  | 'memory of the worker'
  | 'time to exit'

/** Returns how long `work` takes. */
export async function timed(work: () => Promise<unknown>): Promise<number> {
  const began = performance.now()
  await work()
  return performance.now() - began
}

/**
 * Measures a change of the cluster while a client writes. `members` has the hosts of each member that is restarted or
 * moved: one, or the old and the new one.
 */
export async function whileWriting(
  lab: HostsLab,
  members: readonly (readonly string[])[],
  work: () => Promise<void>,
): Promise<Figures> {
  const writer = write(lab)
  const meters = members.map((hosts) =>
    measureDowntime(
      hosts.map((host) => `${lab.host(host).address}:${healthPort}`),
      HEALTH_EVERY_MS,
    ),
  )
  try {
    await sleep(AROUND_MS)
    // The first gap is the time that the clients take to connect.
    writer.forgetGaps()
    const wholeMs = await timed(work)
    await sleep(AROUND_MS)
    const downMs = meters.reduce((sum, meter) => sum + meter.stop().downMs, 0) / meters.length
    const { longestGapMs, longestGapAtMs } = await writer.stop()
    process.stderr.write(`The longest gap began at ${clockText(longestGapAtMs)}.\n`)
    return {
      'whole run': wholeMs,
      'downtime of a member': downMs,
      'longest gap between writes': longestGapMs,
    }
  } finally {
    for (const meter of meters) meter.stop()
    await writer.stop()
  }
}

/**
 * Measures the time until the first acknowledged write of a cluster without a quorum. It counts from the start of `work`, or
 * from its last call of `onYes`.
 */
export async function untilFirstWrite(
  lab: HostsLab,
  work: (onYes: () => void) => Promise<unknown>,
): Promise<Figures> {
  const writer = write(lab)
  const startMs = Date.now()
  let yesMs = startMs
  try {
    const wholeMs = await timed(() => work(() => (yesMs = Date.now())))
    await sleep(AROUND_MS)
    const { acknowledged, longestGapMs, longestGapAtMs } = await writer.stop()
    if (acknowledged === 0) throw new Error('No write was acknowledged after the cluster was restored.')
    // No later gap is as long as the one before the first write.
    const firstMs = longestGapAtMs + longestGapMs
    return { 'whole run': wholeMs, 'until the question': yesMs - startMs, 'first write': firstMs - yesMs }
  } finally {
    await writer.stop()
  }
}

/** Adds the most memory that the worker had during a measurement. */
export async function withMemory(worker: number, measure: () => Promise<Figures>): Promise<Figures> {
  let most = 0
  const timer = setInterval(() => (most = Math.max(most, megabytes(worker))), 200)
  try {
    const figures = await measure()
    return { 'memory of the worker': most, ...figures }
  } finally {
    clearInterval(timer)
  }
}

const AROUND_MS = 500
/** Every 20 ms, the questions and etcd's answers would take almost half a core from what is measured. */
const HEALTH_EVERY_MS = 50

const write = ({ endpoints, tls }: HostsLab): Writer =>
  startWriter({
    endpoints,
    pauseMs: 20,
    connect: lightClient,
    prefix: `writes-${Date.now()}/`,
    ...(tls && { tls }),
  })
