import { setTimeout as sleep } from 'node:timers/promises'
import { expect } from '@jest/globals'
import { catalogue } from '../../../activities/catalogue.ts'
import { seed } from '../../support/breadth.ts'
import { growingHistory, type HistoryEvent } from '../../support/growing.ts'
import type { HostsWorld } from '../../hosts/world.ts'
import { type Inputs, type Started, whileWriting } from '../../support/world.ts'

/** The damage caused by killing a run's worker. */
interface Harm {
  /** Acknowledged writes that were lost. */
  readonly lost: readonly string[]
  /** The jobs on hosts that were started more than once. */
  readonly repeated: readonly string[]
}

export const noHarm: Harm = { lost: [], repeated: [] }

/** Runs a runbook while a client writes, and kills the worker at every step. */
export async function harmOfKills(world: HostsWorld, runbook: string, inputs: Inputs): Promise<Harm> {
  const { result, lost } = await whileWriting(world, async () =>
    repeatedByKills(world, await world.start(runbook, { cluster: 'demo', ...inputs })),
  )
  return { lost, repeated: result }
}

/** Kills the worker at every step until the run finishes. Returns the host jobs that were started more than once. */
export async function repeatedByKills(world: HostsWorld, run: Started): Promise<readonly string[]> {
  const killing = killAtEveryStep(world, run)
  try {
    await run.result()
  } catch (error) {
    // Otherwise a waiting run would hold the lock, and the worker would keep being killed during the next test.
    await run.handle.terminate('its test has failed').catch(() => undefined)
    await killing.catch(() => undefined)
    throw error
  }
  expect((await killing).length).toBeGreaterThan(0)
  const { key } = (await run.status()).run
  const show = `cd /var/lib/quorate/jobs 2>/dev/null && for job in *${key}*; do [ -d "$job" ] && echo "$job $(wc -l <"$job/started")"; done; true`
  const outputs = await Promise.all(
    world.lab.hosts.map(({ name }) => world.lab.run(name, ['sh', '-c', show])),
  )
  const jobs = outputs.flatMap(({ stdout }) => stdout.split('\n')).filter((line) => line !== '')
  expect(jobs.length).toBeGreaterThan(0)
  return jobs.filter((line) => !line.endsWith(' 1'))
}

/** Kills the worker once at every step that changes something, up to 300 ms after it was scheduled. */
async function killAtEveryStep({ worker }: HostsWorld, run: Started): Promise<readonly string[]> {
  const killed = new Set<string>()
  for await (const events of growingHistory(run.handle, 900_000))
    for (const step of changing(events)) {
      if (killed.has(step)) continue
      killed.add(step)
      await sleep(((seed * 7919 + killed.size * 104_729) % 300) + 1)
      await worker.kill()
      await worker.start()
    }
  return [...killed]
}

/** Returns the scheduled steps that make changes. Loop items are replaced with `[]`, so each step appears once. */
function changing(events: readonly HistoryEvent[]): readonly string[] {
  return events.flatMap(({ activityTaskScheduledEventAttributes: scheduled }) => {
    const action = catalogue.get(scheduled?.activityType?.name ?? '')
    if (action === undefined || action.effect === 'read') return []
    const [payload] = scheduled?.input?.payloads ?? []
    const { step = '?' } = JSON.parse(Buffer.from(payload?.data ?? []).toString() || '{}') as {
      step?: string
    }
    return [step.replaceAll(/\[[^\]]*\]/g, '[]')]
  })
}
