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
 * Measures a cluster change while a client is writing. `members` lists the hosts of each affected member: one host for
 * a restart, or the old and new hosts for a move.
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
    // The first gap is only the clients' connection time.
    writer.forgetGaps()
    const wholeMs = await timed(work)
    await sleep(AROUND_MS)
    const downMs = meters.reduce((sum, meter) => sum + meter.stop().downMs, 0) / meters.length
    const { longestGapMs, longestGapAtMs } = await writer.stop()
    process.stderr.write(`The longest gap started at ${clockText(longestGapAtMs)}.\n`)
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
 * Measures the time until a cluster that has lost quorum acknowledges its first write, starting from when `work` starts
 * or last calls `onYes`.
 */
export async function untilFirstWrite(
  lab: HostsLab,
  work: (onYes: () => Promise<void>) => Promise<unknown>,
  readingMs = 0,
): Promise<Figures> {
  const writer = write(lab)
  const startMs = Date.now()
  let [askedMs, yesMs] = [startMs, startMs]
  const onYes = async () => {
    askedMs = Date.now()
    await sleep(readingMs)
    yesMs = Date.now()
  }
  try {
    const wholeMs = await timed(() => work(onYes))
    await sleep(AROUND_MS)
    const { acknowledged, longestGapMs, longestGapAtMs } = await writer.stop()
    if (acknowledged === 0) throw new Error('No write was acknowledged after the cluster was restored.')
    // The longest gap is always the one before the first write.
    const firstMs = longestGapAtMs + longestGapMs
    return { 'whole run': wholeMs, 'until the question': askedMs - startMs, 'first write': firstMs - yesMs }
  } finally {
    await writer.stop()
  }
}

/** Adds the worker's peak memory use to a measurement. */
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
/** Polling every 20 ms would take almost half a core away from the system under test. */
const HEALTH_EVERY_MS = 50

const write = ({ endpoints, tls }: HostsLab): Writer =>
  startWriter({
    endpoints,
    pauseMs: 20,
    connect: lightClient,
    prefix: `writes-${Date.now()}/`,
    ...(tls && { tls }),
  })
