import { capitalized } from '../../dsl/util/text.ts'
import { type Database, number, statement, textColumn } from './sql.ts'
import { StoreError } from './store.ts'

/** State that all workers must agree on. Notes are append-only, do not belong to a run, and are not sealed. */
export type Notes = ReturnType<typeof createNotes>

export type NoteTopic = 'inventory' | 'seal-key' | `${'once' | 'owners'}/${string}`

export interface StoredNote {
  /** The note's sequence number within its topic, starting at 1, in the order in which readers see the notes. */
  readonly n: number
  readonly text: string
}

export const prepareAgainMessage = (name: string): string =>
  `${capitalized(name)} was prepared by an earlier version of Quorate. The database owner must run \`quorate audit prepare\` again.`

export function createNotes(database: Database) {
  let hasTable = false
  const isReady = async (): Promise<boolean> => (hasTable ||= await database.hasTable('notes'))
  return {
    /** Returns false for a Postgres database prepared by an earlier version, which cannot store notes. */
    isReady,
    /** Reads the notes on a topic, oldest first, starting at number `from`. Throws `StoreError`. */
    async read(topic: NoteTopic, from = 1): Promise<readonly StoredNote[]> {
      if (!(await isReady())) return []
      const sql = 'select n, text from notes where topic = ? and n >= ? order by n'
      const rows = await database.read(sql, [topic, from])
      return rows.map((row) => ({ n: number(row, 'n'), text: textColumn(row, 'text') }))
    },
    /**
     * Resolves once the note is durable. Throws `StoreError`, in which case the note may or may not have been written.
     */
    async add(topic: NoteTopic, note: string): Promise<void> {
      if (!(await isReady())) throw new StoreError(prepareAgainMessage(database.name))
      await database.write([`notes ${topic}`], function* () {
        const next = '(select coalesce(max(n), 0) + 1 from notes where topic = ?)'
        yield statement(`insert into notes (topic, n, text) values (?, ${next}, ?)`, topic, topic, note)
      })
    },
  }
}
