import { fork } from 'node:child_process'
import { once } from 'node:events'
import { join } from 'node:path'
import { openStore } from '../audit/record/open.ts'

export interface Killed {
  readonly kills: number
  /** The number of events that were acknowledged before the kill. */
  readonly acknowledged: number
  /** The IDs of acknowledged events that are missing afterwards. */
  readonly lost: readonly string[]
  /** The number of events in the audit log, which may include unacknowledged ones. */
  readonly kept: number
}

/**
 * Starts a series of processes that write events to the same run, and kills each with SIGKILL after `afterMs`.
 * `writer` is the compiled `writer.js`.
 */
export async function killWriters(
  place: string,
  kills: number,
  afterMs: (kill: number) => number,
  writer = join(import.meta.dirname, 'writer.js'),
): Promise<Killed> {
  const acknowledged: string[] = []
  for (let kill = 0; kill < kills; kill++)
    acknowledged.push(...(await killOne(place, `w${kill}`, afterMs(kill), writer)))
  const store = await openStore(place)
  const kept = new Set<string>()
  for await (const { event } of store.events('killed')) kept.add(event.id)
  await store.close()
  return {
    kills,
    acknowledged: acknowledged.length,
    lost: acknowledged.filter((id) => !kept.has(id)),
    kept: kept.size,
  }
}

async function killOne(
  place: string,
  name: string,
  afterMs: number,
  writer: string,
): Promise<readonly string[]> {
  const child = fork(writer, [place, 'killed', name], { silent: true })
  let said = ''
  child.stdout?.on('data', (part: Buffer) => {
    if (said === '') setTimeout(() => child.kill('SIGKILL'), afterMs)
    said += part.toString()
  })
  await once(child, 'close')
  if (child.signalCode !== 'SIGKILL') throw new Error('The writer exited before it was killed.')
  // The last line may be incomplete. Its event does not count as acknowledged.
  return said.split('\n').slice(0, -1)
}
