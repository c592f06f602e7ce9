import { randomFillSync, randomInt, randomUUID } from 'node:crypto'
import { statSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { setImmediate as pause } from 'node:timers/promises'
import type { Archive } from '../audit/record/archive.ts'
import type { AuditEvent, NewEvent } from '../audit/record/event.ts'
import { openStore } from '../audit/record/open.ts'
import { openSealKey } from '../audit/verify/seal-key.ts'
import { seal } from '../audit/verify/seal.ts'
import { closeAfter } from '../dsl/util/attempt.ts'
import type { FinishedRuns } from './installation-runs.ts'

/** The share of each kind among 1,000 runs. The standard schedules inspect far more often than they do anything else. */
const shares: Readonly<Record<keyof FinishedRuns, number>> = {
  inspection: 800,
  backup: 160,
  drill: 25,
  restart: 12,
  recovery: 3,
}

const [periodMs, runsInBatch] = [60 * 86_400_000, 100]

interface Copying {
  /** The audit log's file. */
  readonly record: string
  readonly finished: FinishedRuns
  /** The cluster of the finished runs. It gets a tenth of the copies. */
  readonly cluster: string
  readonly others: readonly string[]
  readonly count: number
  readonly say: (line: string) => void
}

/** Fills the audit log with sealed copies of real runs, on random clusters, over the 60 days before them. */
export async function copyRuns({ record, finished, cluster, others, count, say }: Copying): Promise<void> {
  const key = openSealKey(join(dirname(record), 'seal.pem'))
  let events = 0
  await closeAfter(await openStore(record), async (store) => {
    const ids: Readonly<Record<string, string>> = finished
    const originals: Original[] = []
    for (const [kind, share] of Object.entries(shares))
      originals.push(...Array<Original>(share).fill(await readOriginal(store, ids[kind] ?? '')))
    for (let done = 0; done < count; done += runsInBatch) {
      const copies = Array.from({ length: runsInBatch }, (_, at) => {
        const name = randomInt(10) === 0 ? cluster : (others[randomInt(others.length)] ?? cluster)
        const earlierMs = Math.round(periodMs * (1 - (done + at) / count))
        return copyOf(originals[randomInt(originals.length)], [cluster, name], earlierMs)
      })
      await Promise.all(copies.flat().map((event) => copyHistory(store, event)))
      await store.append(copies.flat())
      for (const [first] of copies) await seal(store, first?.run ?? '', key)
      // SQLite never yields, and this process has connections to keep alive.
      await pause()
      events += copies.flat().length
      if (done % 2000 === 0) say(`Recorded ${done} of ${count} runs …`)
    }
  })
  say(`Recorded ${count} runs with ${events} events, in ${Math.round(statSync(record).size / 2 ** 20)} MiB.`)
}

interface Original {
  readonly run: string
  readonly workflow: string
  /** The run's events, as a JSON array. */
  readonly text: string
}

async function readOriginal(store: Archive, id: string): Promise<Original> {
  const [row] = (await store.runs({ run: id })).runs
  if (!row?.sealed) throw new Error(`The worker has not sealed ${id}.`)
  const texts: string[] = []
  for await (const { text } of store.events(row.run)) texts.push(text)
  return { run: row.run, workflow: id, text: `[${texts.join(',')}]` }
}

function copyOf(
  { run, workflow, text }: Original = { run: '', workflow: '', text: '[]' },
  [from, to]: readonly [string, string],
  earlierMs: number,
): NewEvent[] {
  const key = randomUUID()
  const renamed = text
    .replaceAll(run, key)
    .replaceAll(workflow, workflow.replace(/[^-]+$/, key.slice(0, 8)))
    .replaceAll(from, to)
  const events: AuditEvent[] = JSON.parse(renamed)
  for (const event of events) {
    Object.assign(event, { at: new Date(Date.parse(event.at) - earlierMs).toISOString() })
    if (event.name !== 'run.ended') continue
    const { startedMs, endedMs } = event.data
    Object.assign(event.data, { startedMs: startedMs - earlierMs, endedMs: endedMs - earlierMs })
  }
  return events
}

/** Runs share their programs, but not their histories. Bytes 4 to 7 of a gzip file are only a time (RFC 1952). */
async function copyHistory(store: Archive, event: NewEvent): Promise<void> {
  if (event.name !== 'history.copied') return
  for (const execution of event.data.executions) {
    const content = randomFillSync(Buffer.from((await store.blob(execution.blob)) ?? []), 4, 4)
    Object.assign(execution, { blob: await store.putBlob(content) })
  }
}
