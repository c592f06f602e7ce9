import { setImmediate as pause } from 'node:timers/promises'
import type { RunRow, Store } from '../../audit/record/store.ts'
import { recordOf } from '../../dsl/util/json.ts'
import { upkeepActions, type UpkeepFact, upkeepIn, type UpkeepKind } from './upkeep.ts'

export type RecordFollower = ReturnType<typeof followRecord>

type Facts = Map<string, UpkeepFact>

/**
 * Tracks finished runs. The facts are derived only from the audit log, so all workers agree on them, even after a
 * restart. `onEnded` is called for each run sealed after the first call.
 */
export function followRecord(onEnded: (run: RunRow) => void) {
  let facts: Facts | undefined
  let isStale = true
  let last: number | undefined
  const programs = new Map<string, readonly UpkeepKind[]>()

  /** Updates the known facts from a run. Reads the run's events only if they could be newer than those facts. */
  const learn = async (store: Store, known: Facts, { run, began, ended }: RunRow): Promise<void> => {
    if (began === undefined || ended === undefined) return
    const { cluster, program } = began
    const note = (fact: UpkeepFact): void => {
      const key = `${fact.kind} ${fact.cluster}`
      if (fact.atMs > (known.get(key)?.atMs ?? 0)) known.set(key, fact)
    }
    if (cluster !== undefined && failures.has(ended.outcome))
      note({ kind: 'failure', cluster, run, atMs: ended.endedMs })
    if (ended.outcome !== 'done') return
    const kinds = programs.get(program) ?? kindsOf(await store.blob(program))
    programs.set(program, kinds)
    const mayBeNewer = (kind: UpkeepKind) =>
      ended.endedMs > (known.get(`${kind} ${cluster ?? ''}`)?.atMs ?? 0)
    if (!kinds.some(mayBeNewer)) return
    for (const fact of await upkeepIn(store.events(run)))
      if (cluster === undefined || fact.cluster === cluster) note(fact)
    // SQLite is synchronous, so yield to let running steps send their heartbeats.
    await pause()
  }
  const readAll = async (store: Store, signal: AbortSignal): Promise<Facts> => {
    const known: Facts = new Map()
    let after: string | undefined
    do {
      const page = await store.runs({ limit: 500, after })
      for (const row of page.runs) await learn(store, known, row)
      after = page.next
      await pause(undefined, { signal })
    } while (after !== undefined)
    return known
  }

  return {
    /** Returns the latest fact of each kind for each cluster, or undefined until the whole audit log has been read. */
    facts: () => facts && [...facts.values()],
    /** Reads the runs sealed since the last call, or all runs on the first call. Throws `StoreError`. */
    async catchUp(store: Store, signal: AbortSignal) {
      last ??= await lastCheckpoint(store)
      if (isStale || facts === undefined) facts = await readAll(store, signal)
      isStale = false
      for await (const { checkpoint } of store.checkpoints(undefined, last)) {
        const { kind, run, n } = checkpoint
        if (kind === 'removed') isStale ||= [...facts.values()].some((fact) => fact.run === run)
        for (const row of kind === 'sealed' ? (await store.runs({ run, limit: 1 })).runs : []) {
          await learn(store, facts, row)
          // A run is sealed again if events are added after it finishes.
          if ((await firstCheckpoint(store, run)) === n) onEnded(row)
        }
        last = n
      }
    },
  }
}

const failures: ReadonlySet<string> = new Set(['failed', 'aborted', 'rolledBack', 'terminated', 'timedOut'])

function kindsOf(program: Uint8Array | undefined): readonly UpkeepKind[] {
  const { actions } = recordOf(program && JSON.parse(Buffer.from(program).toString()))
  return [...upkeepActions].flatMap(([name, { kind }]) =>
    Object.hasOwn(recordOf(actions), name) ? [kind] : [],
  )
}

async function firstCheckpoint(store: Store, run?: string, after?: number): Promise<number | undefined> {
  for await (const { checkpoint } of store.checkpoints(run, after)) return checkpoint.n
  return undefined
}

/** Checkpoints are numbered without gaps, so a binary search finds the last one. */
async function lastCheckpoint(store: Store): Promise<number> {
  let last = 0
  for (let stride = 2 ** 29; stride >= 1; stride /= 2)
    if ((await firstCheckpoint(store, undefined, last + stride - 1)) !== undefined) last += stride
  return last
}
