import { setTimeout as sleep } from 'node:timers/promises'
import { secrets } from '../../activities/common/redact/secrets.ts'
import { openAnchors } from '../../audit/verify/anchor.ts'
import type { RunRow } from '../../audit/record/store.ts'
import { type Collector, createCollector } from '../../audit/collect/collector.ts'
import { checkRetention } from '../../audit/collect/retention.ts'
import { readRecovery } from '../../audit/report/verified.ts'
import { createSealing, type Sealing } from '../../audit/collect/sealing.ts'
import { announceTerminated } from '../notifications/announce-terminated.ts'
import type { Configuration } from '../settings/configuration.ts'
import { keepCollecting } from './keep-collecting.ts'
import type { OpenRecord } from './open-record.ts'
import type { WorkerParts } from '../parts.ts'

/** Adds finished runs to the audit log in the background. Throws `StoreError` for invalid anchors. */
export function startCollecting(
  { temporal: { namespace }, taskQueue, anchors, notify }: Configuration,
  { client, say }: WorkerParts,
  { archive, key }: Pick<OpenRecord, 'archive' | 'key'>,
  onEnded: (run: RunRow) => void,
) {
  const places = openAnchors(anchors)
  let sealing: Sealing | undefined
  let collector: Collector | undefined
  const opened = async () => {
    const [store, sealKey] = [await archive(), await key()]
    sealing ??= createSealing(store, sealKey, places)
    collector ??= createCollector({ client, namespace, taskQueue, store, seal: sealing.seal, clean: secrets })
    return { collector, sealing }
  }
  const pass: Collector['pass'] = async (signal) => {
    const collected = await (await opened()).collector.pass(signal)
    for (const run of collected.runs)
      for (const row of (await (await archive()).runs({ run, limit: 1 })).runs) {
        onEnded(row)
        if (notify !== undefined)
          await announceTerminated(client, taskQueue, row, async () => readRecovery(await archive(), row.run))
      }
    return collected
  }
  const stop = new AbortController()
  const ended = keepCollecting({
    collector: { pass },
    publish: async () => (await opened()).sealing.publish(),
    retention: async () => checkRetention({ client, namespace, taskQueue, store: await archive() }),
    everyMs: EVERY_MS,
    say,
    signal: stop.signal,
  })
  return {
    /** Waits for the current pass, then collects any runs that have just finished. */
    async close() {
      stop.abort()
      await ended
      // The last pass may fail, for example because Temporal is down. Another worker adds these runs later.
      const last = pass()
      await Promise.race([last.catch(() => undefined), sleep(LAST_PASS_MS)])
    },
  }
}

const LAST_PASS_MS = 3000
/** A run is sealed roughly this long after it finishes. */
const EVERY_MS = 3000
