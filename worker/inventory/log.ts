import { z } from 'zod'
import type { Archive } from '../../audit/record/archive.ts'
import type { StoredNote } from '../../audit/record/notes.ts'
import { StoreError } from '../../audit/record/store.ts'
import { changeSchema, type KeptChange } from '../../dsl/inventory/kept-changes.ts'

/** Inventory changes made by runs, stored as notes in the audit log. */

const numbers = z.array(z.number()).readonly()

const noteSchema = z.discriminatedUnion('kind', [
  changeSchema.extend({ kind: z.literal('change') }),
  /** A worker's files now include these changes. With SQLite, `own` is the inventory that the run updated. */
  z.object({ kind: z.literal('arrived'), changes: numbers, own: z.string().optional() }),
  z.object({ kind: z.literal('forgotten'), changes: numbers, by: z.string(), at: z.string() }),
])

export type InventoryNote = z.output<typeof noteSchema>

export type InventoryLog = ReturnType<typeof inventoryLog>

/** Creates the log of inventory changes. `path` is the path of the caller's inventory. */
export function inventoryLog(record: () => Promise<Archive>, path: string) {
  let last: StoredNote | undefined
  let changes: readonly KeptChange[] = []
  const refresh = async (): Promise<readonly KeptChange[]> => {
    const { notes, name } = await record()
    const found = await notes.read('inventory', last?.n)
    // If the last known note is gone or different, the database was restored from a backup, so start over.
    if (last !== undefined && found[0]?.text !== last.text) {
      ;[last, changes] = [undefined, []]
      return refresh()
    }
    const added = last === undefined ? found : found.slice(1)
    if (added.length > 0) [last, changes] = [added.at(-1), withNotes(changes, added, { path, name })]
    return changes
  }
  return {
    /** Returns all changes stored before this call. Reuses the array until a change is added. Throws `StoreError`. */
    read: inBatches(refresh),
    /** Throws `StoreError`. */
    add: async (note: InventoryNote) => (await record()).notes.add('inventory', JSON.stringify(note)),
  }
}

/**
 * Batches calls that arrive during a query into the next query, because the running query could miss a recent change.
 */
function inBatches<Value>(ask: () => Promise<Value>): () => Promise<Value> {
  let running: Promise<unknown> = Promise.resolve()
  let next: Promise<Value> | undefined
  return () => {
    if (next !== undefined) return next
    next = running.then(() => {
      next = undefined
      return ask()
    })
    running = next.catch(() => undefined)
    return next
  }
}

function withNotes(
  before: readonly KeptChange[],
  notes: readonly StoredNote[],
  { path, name }: { readonly path: string; readonly name: string },
): readonly KeptChange[] {
  const changes = new Map(before.map((change) => [change.n, change]))
  for (const stored of notes) {
    const note = parsed(stored, name)
    if (note.kind === 'change') changes.set(stored.n, { ...note, n: stored.n, state: 'open' })
    else
      for (const change of note.changes.flatMap((n) => changes.get(n) ?? [])) {
        if (note.kind === 'forgotten') changes.delete(change.n)
        else if (change.state !== 'own')
          changes.set(change.n, { ...change, state: note.own === path ? 'own' : 'arrived' })
      }
  }
  return [...changes.values()]
}

function parsed({ n, text }: StoredNote, name: string): InventoryNote {
  try {
    return noteSchema.parse(JSON.parse(text))
  } catch (error) {
    throw new StoreError(
      `Cannot read inventory note ${n} in ${name}. Use the Quorate version that wrote it, or a newer one.`,
      { cause: error },
    )
  }
}
