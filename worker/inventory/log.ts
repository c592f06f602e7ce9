import { z } from 'zod'
import type { Archive } from '../../audit/record/archive.ts'
import type { StoredNote } from '../../audit/record/notes.ts'
import { StoreError } from '../../audit/record/store.ts'
import { changeSchema, type KeptChange } from '../../dsl/inventory/kept-changes.ts'

/** The changes that runs made to the inventory, as notes in the record. */

const numbers = z.array(z.number()).readonly()

const noteSchema = z.discriminatedUnion('kind', [
  changeSchema.extend({ kind: z.literal('change') }),
  /** The files of a worker have these changes. `own` is the inventory that a run wrote them to, in a SQLite record. */
  z.object({ kind: z.literal('arrived'), changes: numbers, own: z.string().optional() }),
  z.object({ kind: z.literal('forgotten'), changes: numbers, by: z.string(), at: z.string() }),
])

export type InventoryNote = z.output<typeof noteSchema>

export interface InventoryLog {
  /** Returns all changes that were kept before this call; the same list while nothing is added. Throws `StoreError`. */
  read(): Promise<readonly KeptChange[]>
  /** Throws `StoreError`. */
  add(note: InventoryNote): Promise<void>
}

/** `path` is the inventory of the reader. */
export function inventoryLog(record: () => Promise<Archive>, path: string): InventoryLog {
  let last: StoredNote | undefined
  let changes: readonly KeptChange[] = []
  const refresh = async (): Promise<readonly KeptChange[]> => {
    const { notes, name } = await record()
    const found = await notes.read('inventory', last?.n)
    // The database was restored from a backup.
    if (last !== undefined && found[0]?.text !== last.text) {
      ;[last, changes] = [undefined, []]
      return refresh()
    }
    const added = last === undefined ? found : found.slice(1)
    if (added.length > 0) [last, changes] = [added.at(-1), withNotes(changes, added, { path, name })]
    return changes
  }
  return {
    read: inBatches(refresh),
    add: async (note) => (await record()).notes.add('inventory', JSON.stringify(note)),
  }
}

/** Calls that come during a query share the next one. The running query could miss a change that they must see. */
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
      `The note ${n} about the inventory in ${name} cannot be read. Use the Quorate that wrote it, or a newer one.`,
      { cause: error },
    )
  }
}
