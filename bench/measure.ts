import { setTimeout as sleep } from 'node:timers/promises'
import { measureDowntime } from '../lab/downtime.ts'
import type { HostsLab } from '../lab/hosts/handle.ts'
import { startWriter, type Writer } from '../lab/writer.ts'
import { lightClient } from './light-client.ts'
import { healthPort } from './world.ts'

/** Times in milliseconds, memory in megabytes. */
export type Figures = Readonly<Partial<Record<Figure, number>>>

export type Figure =
  | 'whole run'
  | 'downtime of a member'
  | 'longest gap between writes'
  | 'first write'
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
    const wholeMs = await timed(work)
    await sleep(AROUND_MS)
    const downMs = meters.reduce((sum, meter) => sum + meter.stop().downMs, 0) / meters.length
    return {
      'whole run': wholeMs,
      'downtime of a member': downMs,
      'longest gap between writes': (await writer.stop()).longestGapMs,
    }
  } finally {
    for (const meter of meters) meter.stop()
    await writer.stop()
  }
}

/** Measures the time until the first acknowledged write of a cluster without a quorum. */
export async function untilFirstWrite(lab: HostsLab, work: () => Promise<void>): Promise<Figures> {
  const writer = write(lab)
  try {
    const wholeMs = await timed(work)
    await sleep(AROUND_MS)
    const { acknowledged, longestGapMs } = await writer.stop()
    if (acknowledged === 0) throw new Error('No write was acknowledged after the cluster was restored.')
    // No later gap is as long as the one before the first write.
    return { 'whole run': wholeMs, 'first write': longestGapMs }
  } finally {
    await writer.stop()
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
